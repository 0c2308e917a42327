import { type ChildProcess, execFileSync, spawn } from "node:child_process"
import { once } from "node:events"
import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { basename, join } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import { eventually } from "../../../testbed/eventually.ts"
import type { Lan, Machine } from "../../../testbed/lan.ts"
import { type Ended, runProgram, succeeded } from "../../support/processes.ts"
import { root, stackEnv, testbed } from "../testbed.ts"

const output = (command: string, ...args: ReadonlyArray<string>): string =>
  execFileSync(command, args, { encoding: "utf8" }).trim()

/** Debian with systemd and Docker, without Node, in namespaces of its own. It reaches only the machines of its Lan, if it has one. */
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
  readonly #lan: Lan | undefined
  readonly machine: Machine | undefined

  constructor(lan?: Lan) {
    this.#lan = lan
    this.machine = lan?.add()
  }

  async boot(): Promise<void> {
    mkdirSync(this.#cgroup, { recursive: true })
    const withNetwork = this.machine ? `nsenter --net=/run/netns/${this.machine.namespace} unshare` : "unshare --net"
    const script = `echo $$ >"$0/cgroup.procs"; exec ${withNetwork} --pid --mount --cgroup --uts --ipc --kill-child "$@"`
    const args = [this.#cgroup, join(root, "test/install/hosts/boot.sh"), join(testbed, "host"), this.#folder]
    const unshare = spawn("sh", ["-ec", script, ...args], { stdio: ["ignore", "ignore", "inherit"] })
    this.#unshare = unshare
    // Only when the first process is systemd has it left this machine's file system.
    while (this.#init === undefined && unshare.exitCode === null && unshare.signalCode === null) {
      await pause(100)
      const { stdout } = await runProgram("pgrep", ["--parent", `${unshare.pid}`, "--exact", "systemd"])
      this.#init = stdout.trim() || undefined
    }
    await this.until("systemctl is-active docker.service")
  }

  /** Runs a script in bash, as root in /tmp. */
  try(script: string): Promise<Ended> {
    const env = { ...stackEnv, PATH: "/usr/sbin:/usr/bin:/sbin:/bin", HOME: "/root", DEBIAN_FRONTEND: "noninteractive" }
    return runProgram("nsenter", ["--all", "--target", this.#pid, "bash", "--norc", "-ec", `cd /tmp\n${script}`], {
      env,
      timeout: 600_000,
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
    copyFileSync(file, this.pathOf(name))
  }

  /** Where this machine finds a file of the host's /tmp. */
  pathOf(name: string): string {
    return `/proc/${this.#pid}/root/tmp/${name}`
  }

  /** systemd stops all units in their order. */
  async shutDown(): Promise<void> {
    // The signal for poweroff.target. A command inside the host could be killed before it returns.
    output("bash", "-c", `kill -s RTMIN+4 ${this.#pid}`)
    const isOff = () => this.#unshare?.exitCode !== null || this.#unshare.signalCode !== null
    await eventually("the host has shut down", isOff, { timeout_ms: 240_000 })
    await this.cutPower()
  }

  /** Processes, /run and the network's state are lost. Unflushed writes are not, because the kernel is shared. */
  async cutPower(): Promise<void> {
    await this.#kill()
    if (this.machine) this.#lan?.reset(this.machine)
  }

  async remove(): Promise<void> {
    await this.#kill()
    rmSync(this.#folder, { recursive: true, force: true })
  }

  async #kill(): Promise<void> {
    if (this.#unshare?.exitCode === null && this.#unshare.signalCode === null) {
      // All processes of a PID namespace end with its first.
      process.kill(Number(this.#init ?? this.#unshare.pid), "SIGKILL")
      await once(this.#unshare, "exit")
    }
    await runProgram("find", [this.#cgroup, "-depth", "-type", "d", "-delete"])
    this.#init = undefined
  }

  get #pid(): string {
    if (this.#init === undefined) throw new Error("the host has not booted")
    return this.#init
  }
}
