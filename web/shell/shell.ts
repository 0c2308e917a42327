import type { Playable } from "../../cli/cli.ts"
import { bytesOf, textOf } from "../../core/files/bytes.ts"
import { device, file } from "../../core/files/entry.ts"
import { Random } from "../../core/random.ts"
import { applets, programHeader } from "../../sim/docker/files/image-files.ts"
import { Kernel } from "../../sim/docker/kernel/kernel.ts"
import type { Process, Program } from "../../sim/docker/kernel/process.ts"
import { Terminal } from "../../sim/docker/kernel/terminal.ts"
import { userland } from "../../sim/docker/userland.ts"
import { builtinsFor } from "../../sim/programs/shell/builtins.ts"
import { Shell as Interpreter } from "../../sim/programs/shell/shell.ts"
import type { Act } from "../../sim/session/run.ts"
import { disk } from "../platform/files.ts"
import { home } from "../platform/path.ts"
import { type AsyncCommand, asyncProgram } from "./async-program.ts"
import { completions } from "./completion.ts"
import type { Keyboard } from "./console.ts"
import { curl, wget } from "./curl.ts"
import { deployedFiles } from "./deployed-files.ts"
import { type CommandedCluster, docker } from "./docker.ts"
import { profileOf } from "./profile.ts"
import { quoted } from "./quoted.ts"

const help = `This is a shell with pipes, variables, loops, files and busybox's tools. Try:

  docker node ls
  docker service ps shop_vote | grep Running
  docker -H worker1 ps
  docker run -it --rm busybox
  curl localhost:5000
  drydock machine crash $leader
  drydock rehearse --as swarm docker-stack.yml

docker --help lists all commands. Tab completes, ctrl-C interrupts, and ctrl-P ctrl-Q leaves a container.
`

const editor = `[ -z "$1" ] || touch "$1" && echo "This terminal has no full-screen programs: edit $1 in the panel of files."`

/** What tutorials have their readers type. */
const scripts: Readonly<Record<string, string>> = {
  sudo: 'env "$@"',
  watch: `n=2
while :; do case $1 in -n) n=$2; shift ;; -n*) n=\${1#-n} ;; -*) ;; *) break ;; esac; shift; done
[ $# -gt 0 ] || { echo "Usage: watch [-n SECONDS] COMMAND" >&2; exit 1; }
while :; do shown=$(sh -c "$*" 2>&1); clear; printf 'Every %ss: %s\\n\\n%s\\n' "$n" "$*" "$shown"; sleep "$n" || exit; done`,
  vi: editor,
  vim: editor,
  nano: editor,
  code: editor,
}

/** What a shell tells besides what is printed. */
export interface Listener {
  /** Whether a program reads what is typed now. */
  onReading?(isOn: boolean): void
  onFound?(found: ReadonlyArray<Playable>): void
  /** A command to the cluster has gone well. */
  onAct?(act: Act): void
}

/** A terminal that tells when a program waits for a line. */
class AttendedTerminal extends Terminal {
  onWaiting: (isOn: boolean) => void = () => {}

  override read(max: number): string | undefined {
    const data = super.read(max)
    this.onWaiting(data === undefined)
    return data
  }
}

/** The user's own computer: the kernel, shell and tools of simulated containers, on the wall clock and outside the cluster, with docker and curl. */
export class Shell {
  readonly #cluster: CommandedCluster
  readonly #listener: Listener
  readonly #kernel: Kernel
  readonly #terminal: AttendedTerminal
  /** Each line is a process of its own, so that ctrl-C ends all of it. It takes variables, functions and directory from the one before. */
  #last: Interpreter | undefined
  readonly #history: string[] = []
  #out: (text: string) => void = () => {}
  #hearKeys: ((keys: string) => void) | undefined
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(cluster: CommandedCluster, listener: Listener = {}) {
    this.#cluster = cluster
    this.#listener = listener
    const programs = this.#programs()
    install([...applets, "bash", ...programs.keys()])
    this.#kernel = new Kernel({
      now: Date.now(),
      random: new Random(Date.now()),
      files: disk,
      hostname: "laptop",
      memory: 2 ** 28,
      cpus: 1,
      pids: 256,
      program: (name) => programs.get(name) ?? userland().knownProgram(name) ?? userland().unsimulated,
      network: () => undefined,
      ended: () => {},
    })
    const decoder = new TextDecoder()
    this.#terminal = new AttendedTerminal(
      (data) => this.#out(decoder.decode(Buffer.from(data, "latin1"), { stream: true })),
      (group, signal) => this.#kernel.deliverTo(group, signal),
    )
    this.#terminal.onWaiting = (isOn) => listener.onReading?.(isOn)
    // The first process never runs: its end would be that of all others.
    this.#spawn()
  }

  /** Runs a line; its exit code. `$leader` is the manager that leads. */
  enter(line: string, columns: number, out: (text: string) => void): Promise<number> {
    const process = this.#spawn()
    const interpreter = new Interpreter(
      process,
      { dialect: "bash", builtins: builtinsFor("bash"), name: "sh", args: [], fromFile: false },
      this.#last,
    )
    interpreter.variables.set("leader", this.#cluster.leader ?? "")
    this.#last = interpreter
    if (line.trim() !== "") this.#history.push(line)
    this.#out = out
    Object.assign(this.#terminal, { columns, foreground: process.group })
    return new Promise((resolve) => {
      process.onEnd = (exitCode) => {
        interpreter.status = exitCode
        this.#hearKeys = undefined
        this.#listener.onReading?.(false)
        resolve(exitCode)
      }
      process.begin(interpreter.main(bytesOf(line)))
      this.#schedule()
    })
  }

  /** A script for `restore`. */
  get profile(): string {
    return this.#last ? profileOf(this.#last) : ""
  }

  /** The variables that commands get. */
  get environment(): Readonly<Record<string, string>> {
    return Object.fromEntries(Array.from(this.#last?.variables.environment() ?? [], (pair) => pair.map(textOf)))
  }

  /** Takes over the profile of an earlier shell. */
  async restore(profile: string): Promise<void> {
    await this.enter(profile, 80, () => {})
    this.#history.length = 0
  }

  /** Keys for what runs. */
  type(keys: string): void {
    if (this.#hearKeys) this.#hearKeys(keys)
    else this.#terminal.input(bytesOf(keys))
    this.#schedule()
  }

  interrupt(): void {
    if (this.#last?.process.exitCode === undefined) queueMicrotask(() => this.type("\x03"))
  }

  complete(line: string): Promise<ReadonlyArray<string>> {
    return completions(line, textOf(this.#last?.process.directory ?? home), this.#cluster)
  }

  #spawn(): Process {
    return this.#kernel.create(undefined, {
      argv: ["sh"],
      env: new Map(Object.entries({ HOME: home, PATH: "/bin" })),
      directory: this.#last?.process.directory ?? home,
      user: { uid: 0, gid: 0 },
      descriptors: new Map([0, 1, 2].map((fd) => [fd, this.#terminal])),
    })
  }

  readonly #schedule = (): void =>
    queueMicrotask(() => {
      clearTimeout(this.#timer)
      this.#kernel.run(Date.now())
      const next = this.#kernel.next()
      if (next !== undefined) this.#timer = setTimeout(this.#schedule, Math.min(next - Date.now(), 60_000))
    })

  readonly #keyboard: Keyboard = (hear) => {
    this.#hearKeys = hear
    this.#listener.onReading?.(true)
    return () => {
      this.#hearKeys = undefined
      this.#listener.onReading?.(false)
    }
  }

  #programs(): ReadonlyMap<string, Program> {
    const client =
      (name: string, ...first: ReadonlyArray<string>): AsyncCommand =>
      async (rest, streams) => {
        const args = [...first, ...rest]
        const at = this.#cluster.now
        const offer = (found: ReadonlyArray<Playable>) => this.#listener.onFound?.(found)
        const deployed = deployedFiles(args, streams)
        // The findings of an earlier rehearsal are not those of this one, even if it fails.
        if (args[0] === "rehearse") offer([])
        const exitCode = await docker(this.#cluster, args, { ...streams, offer }, name)
        // A login changes nothing in the cluster, and its line may have a password.
        const isLogin = /^(-\S+( \S+)? )*login\b/.test(args.join(" "))
        const line = [name, ...args.map(quoted)].join(" ")
        if (exitCode === 0 && !isLogin) this.#listener.onAct?.({ at, line, ...(deployed && { deployed }) })
        return exitCode
      }
    const printing =
      (text: () => string): AsyncCommand =>
      async (_, { out }) => {
        out(text())
        return 0
      }
    const commands: Readonly<Record<string, AsyncCommand>> = {
      docker: client("docker"),
      "docker-compose": client("docker", "compose"),
      drydock: client("drydock"),
      curl: (args, streams) => curl(this.#cluster, args, streams),
      wget: (args, streams) => wget(this.#cluster, args, streams),
      help: printing(() => help),
      history: printing(() => this.#history.map((line, i) => `${String(i + 1).padStart(5)}  ${line}\n`).join("")),
      clear: printing(() => "\x1b[2J"),
    }
    return new Map(
      Object.entries(commands).map(([name, command]) => [name, asyncProgram(command, this.#schedule, this.#keyboard)]),
    )
  }
}

function install(programs: ReadonlyArray<string>): void {
  for (const folder of ["/bin", "/dev", "/etc", "/tmp"]) if (!disk.find(folder)) disk.makeFolder(folder)
  for (const name of programs) disk.put(`/bin/${name}`, file(programHeader, { mode: 0o755 }))
  for (const [name, text] of Object.entries(scripts))
    disk.put(`/bin/${name}`, file(`#!/bin/sh\n${text}\n`, { mode: 0o755 }))
  disk.write("/etc/passwd", `root:x:0:0:root:${home}:/bin/sh\n`)
  disk.write("/etc/group", "root:x:0:\n")
  for (const name of ["null", "zero", "urandom"]) disk.put(`/dev/${name}`, device(name))
}
