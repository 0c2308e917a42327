import { type ChildProcess, execFileSync, spawn } from "node:child_process"
import { once } from "node:events"
import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { basename, join } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import { type Outcome, outcomeOf, succeeded } from "./project.ts"
import { root, stackEnv, testbed } from "./testbed.ts"

const output = (command: string, ...args: ReadonlyArray<string>): string =>
  execFileSync(command, args, { encoding: "utf8" }).trim()

/** Debian with systemd and Docker, without Node and without a network, in namespaces of its own. */
export class DebianHost {
  readonly #folder = mkdtempSync(join(tmpdir(), "drydock-host-"))
  /** systemd takes the control group that it starts in for its own, with all below it. */
  readonly #cgroup = join(
    output("findmnt", "--noheadings", "--first-only", "--types=cgroup2", "--output=TARGET"),
    output("sed", "-n", "s/^0:://p", "/proc/self/cgroup"),
    basename(this.#folder),
  )
  #unshare: ChildProcess | undefined
  #init: string | undefined

  async boot(): Promise<void> {
    mkdirSync(this.#cgroup)
    const script = `echo $$ >"$0/cgroup.procs"; exec unshare --pid --mount --net --cgroup --uts --ipc --kill-child "$@"`
    const args = [this.#cgroup, join(root, "test/install/boot.sh"), join(testbed, "host"), this.#folder]
    const unshare = spawn("sh", ["-ec", script, ...args], { stdio: ["ignore", "ignore", "inherit"] })
    this.#unshare = unshare
    // Only when the first process is systemd has it left this machine's file system.
    while (this.#init === undefined && unshare.exitCode === null && unshare.signalCode === null) {
      await pause(100)
      const { stdout } = await outcomeOf("pgrep", ["--parent", `${unshare.pid}`, "--exact", "systemd"])
      this.#init = stdout.trim() || undefined
    }
    await this.until("systemctl is-active docker.service")
  }

  /** Runs a script in bash, as root in /tmp. */
  try(script: string): Promise<Outcome> {
    const env = { ...stackEnv, PATH: "/usr/sbin:/usr/bin:/sbin:/bin", HOME: "/root", DEBIAN_FRONTEND: "noninteractive" }
    return outcomeOf("nsenter", ["--all", "--target", this.#pid, "bash", "--norc", "-ec", `cd /tmp\n${script}`], {
      env,
    })
  }

  async run(script: string): Promise<string> {
    return succeeded(await this.try(script)).trim()
  }

  /** Waits until a command succeeds. */
  async until(command: string): Promise<void> {
    await this.run(
      `until ${command}; do ((SECONDS < 240)) || { journalctl --lines 60; exit 1; }; sleep 0.3; done 2>/dev/null`,
    )
  }

  /** Copies a file into /tmp. */
  put(file: string, name: string): void {
    copyFileSync(file, `/proc/${this.#pid}/root/tmp/${name}`)
  }

  async remove(): Promise<void> {
    if (this.#unshare?.exitCode === null && this.#unshare.signalCode === null) {
      // All processes of a PID namespace end with its first.
      process.kill(Number(this.#init ?? this.#unshare.pid), "SIGKILL")
      await once(this.#unshare, "exit")
    }
    await outcomeOf("find", [this.#cgroup, "-depth", "-type", "d", "-delete"])
    rmSync(this.#folder, { recursive: true, force: true })
  }

  get #pid(): string {
    if (this.#init === undefined) throw new Error("the host has not booted")
    return this.#init
  }
}
