import { execFileSync, spawnSync } from "node:child_process"
import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs"
import { constants, release, tmpdir } from "node:os"
import { join } from "node:path"

/**
 * flushes CONTROL COMMAND...: runs the command, and delays or fails its flushes as the file CONTROL says. It uses seccomp,
 * because dockerd makes its system calls without libc. Other calls run at full speed.
 */
const source = `
#define _GNU_SOURCE
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

static int listener;
static const char *control;

static void *answer(void *given) {
  struct seccomp_notif *call = given;
  int delay_ms = 0, error = 0;
  for (int waited_ms = 0;; waited_ms += 10) {
    FILE *file = fopen(control, "r");
    if (!file || fscanf(file, "%d %d", &delay_ms, &error) != 2) delay_ms = error = 0;
    if (file) fclose(file);
    if (waited_ms >= delay_ms) break;
    usleep(10000);
  }
  struct seccomp_notif_resp response = {call->id, 0, -error, error ? 0 : SECCOMP_USER_NOTIF_FLAG_CONTINUE};
  ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &response);
  free(call);
  return NULL;
}

int main(int count, char **args) {
  control = args[1];
  struct sock_filter rules[] = {
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 2, 0),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 1, 0),
    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
  };
  struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
  if (getuid() != 0) prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  // As in a real flush, only SIGKILL interrupts the wait.
  int flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
  listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter);
  if (listener < 0) return perror("seccomp"), 1;
  if (fork() != 0) return execvp(args[2], args + 2), perror(args[2]), 1;

  prctl(PR_SET_PDEATHSIG, SIGKILL);
  for (;;) {
    struct seccomp_notif *call = calloc(1, sizeof *call);
    pthread_t thread;
    if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, call) != 0) free(call);
    else if (pthread_create(&thread, NULL, answer, call) == 0) pthread_detach(thread);
  }
}
`

/** Why no flush can be delayed here; undefined if it can. With CI=true, that is an error. */
export function missingSlowDisk(): string | undefined {
  const isNewEnough = process.platform === "linux" && release().localeCompare("5.19", "en", { numeric: true }) >= 0
  if (isNewEnough && spawnSync("cc", ["--version"]).status === 0) return undefined
  const reason = "that needs Linux 5.19 and a C compiler"
  if (process.env.CI) throw new Error(`flushes cannot be delayed: ${reason}`)
  return reason
}

/** The flushes of the processes that run through `wrapper`. */
export class SlowDisk {
  readonly #folder = mkdtempSync(join(tmpdir(), "drydock-flushes-"))
  readonly #control = join(this.#folder, "control")
  /** Put this before a command. */
  readonly wrapper = [join(this.#folder, "flushes"), this.#control] as const

  constructor() {
    execFileSync("cc", ["-pthread", "-x", "c", "-o", this.wrapper[0], "-"], { input: source })
  }

  /** Also applies to the flushes that are waiting. */
  delay(flush_ms: number): void {
    this.#set(flush_ms, 0)
  }

  /** No flush ends until the next `delay`. */
  hang(): void {
    this.delay(2 ** 30)
  }

  fail(code: "EIO" | "ENOSPC"): void {
    this.#set(0, constants.errno[code])
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true, force: true })
  }

  #set(delay_ms: number, errno: number): void {
    writeFileSync(`${this.#control}.next`, `${delay_ms} ${errno}`)
    renameSync(`${this.#control}.next`, this.#control)
  }
}
