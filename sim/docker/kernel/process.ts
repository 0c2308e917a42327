import { partsOf } from "../../../core/files/entry.ts"
import type { Instant, Millis } from "../../../core/instant.ts"
import { SystemError } from "../files/error.ts"
import type { FileSystem, User } from "../files/file-system.ts"
import { CpuTime } from "./cpu-time.ts"
import { DescriptorTable } from "./descriptors.ts"
import { DeviceFile, FileHandle, type OpenFile, type OpenMode, type Sleeper, WaitQueue } from "./open-file.ts"
import { signals } from "./signals.ts"
import type { Listener } from "./socket.ts"
import type { ProcessOptions, Run, System } from "./system.ts"
import { Terminal } from "./terminal.ts"

export type { Run }

/**
 * A program, which runs in a process and returns its exit code. `args` is the command line without the program's name.
 */
export type Program = (process: Process, args: ReadonlyArray<string>) => Run<number>

/** One process of a simulated container, and the system calls of its program. Those that are not generators never wait. */
export class Process implements Sleeper {
  readonly kernel: System<Process>
  readonly pid: number
  readonly parent: Process | undefined
  readonly started: Instant
  isFork: boolean
  readonly env: Map<string, string>
  readonly descriptors: DescriptorTable
  readonly children = new Set<Process>()
  /** The signals that the process catches or ignores. All others have their default effect. */
  readonly handlers = new Map<number, "catch" | "ignore">()
  /** Caught signals that the process has not handled yet. */
  readonly pending: Array<number> = []
  readonly #childEnded = new WaitQueue()
  /** Files that the process holds without a descriptor, so that no child inherits them. */
  readonly #adopted = new Set<OpenFile>()
  argv: ReadonlyArray<string>
  directory: string
  /** The ID of the process group. */
  group: number
  umask = 0o022
  /** The hostname of the process's UTS namespace. */
  hostname: string
  files: FileSystem
  user: User
  exitCode: number | undefined
  /** Whether a signal ended the process. */
  killed = false
  stopped = false
  /** Called when the process exits. */
  onEnd: ((exitCode: number) => void) | undefined
  /** The bytes of memory that the process holds. */
  memory = 0
  readonly #cpu: CpuTime
  #run: Run<number> | undefined

  constructor(kernel: System<Process>, pid: number, parent: Process | undefined, options: ProcessOptions) {
    this.kernel = kernel
    this.pid = pid
    this.parent = parent
    this.started = kernel.now
    this.isFork = options.isFork ?? false
    this.#cpu = new CpuTime(kernel.now)
    this.argv = options.argv
    this.env = new Map(options.env)
    this.directory = options.directory
    this.user = options.user
    this.files = (parent?.files ?? kernel.files).as(options.user)
    this.hostname = parent?.hostname ?? kernel.hostname
    this.group = parent?.group ?? pid
    this.descriptors = new DescriptorTable(options.descriptors)
  }

  /** The process's name in `ps` and in messages. */
  get name(): string {
    const [path = ""] = this.argv
    // Some servers write their role after their name.
    return path.slice(path.lastIndexOf("/") + 1).replace(/: .*/, "")
  }

  /** The terminal that the process has open. */
  get terminal(): Terminal | undefined {
    for (const file of this.descriptors.values()) if (file instanceof Terminal) return file
    return undefined
  }

  begin(run: Run<number>): void {
    this.#run = run
    this.wake()
  }

  wake(isRemote = false): void {
    if (this.exitCode === undefined && !this.stopped) this.kernel.ready(this, isRemote)
  }

  /** Runs the process until it waits or ends. */
  resume(): void {
    if (this.#run === undefined || this.exitCode !== undefined || this.stopped) return
    try {
      const { done, value } = this.#run.next()
      if (done) this.kernel.exit(this, value ?? 0)
      else if (value !== undefined) this.kernel.wakeAt(value, this)
    } catch (error) {
      // An error that its program does not handle ends the process: a refused system call, a bad expression, or a stack
      // overflow.
      const isRefused = error instanceof SystemError || error instanceof SyntaxError
      if (!isRefused && !(error instanceof RangeError)) throw error
      if (isRefused) this.descriptors.get(2)?.write(`${this.name}: ${error.message}\n`)
      this.kernel.exit(this, isRefused ? 1 : 139)
    }
  }

  /** The absolute path of what a program names. */
  path(name: string): string {
    if (name.startsWith("/proc/self")) return name.replace("self", String(this.pid))
    return name === "" || name.startsWith("/") ? name : `${this.directory === "/" ? "" : this.directory}/${name}`
  }

  chdir(name: string): void {
    const path = this.files.realPath(this.path(name))
    if (this.files.get(path).type !== "folder") throw new SystemError("ENOTDIR")
    if (!this.files.may(path, 1)) throw new SystemError("EACCES")
    this.directory = path
  }

  open(name: string, mode: OpenMode): OpenFile {
    const path = this.path(name)
    const [top, second, third, fourth] = partsOf(path)
    if (top === "dev" && second !== undefined && standard.has(second)) return this.descriptor(standard.get(second) ?? 0)
    if ((top === "dev" && second === "fd") || (top === "proc" && third === "fd"))
      return this.descriptor(Number(top === "dev" ? third : fourth))
    if (top === "dev" && second === "tty") {
      if (this.terminal) return this.terminal
      throw new SystemError("ENOENT")
    }
    const entry = this.files.find(path)
    const final = this.files.find(path, false)
    // A log file may be a symbolic link to the program's standard output or error.
    if (final?.type === "symlink" && /^\/(dev\/std|proc\/self\/fd\/)/.test(final.target))
      return this.open(final.target, mode)
    if (entry?.type === "device") return new DeviceFile(entry.device, () => this.kernel.random.uint32())
    return new FileHandle(this.files, path, mode, 0o666 & ~this.umask)
  }

  descriptor(fd: number): OpenFile {
    const file = this.descriptors.get(fd)
    if (file === undefined) throw new SystemError("EBADF")
    return file
  }

  /** Puts a file in the place of a descriptor; undefined closes it. */
  setDescriptor(fd: number, file: OpenFile | undefined): void {
    if (file === undefined) this.descriptors.delete(fd)
    else this.descriptors.set(fd, file)
  }

  /** Holds a file, such as a socket, until `close` or the end of the process. */
  adopt<F extends OpenFile>(file: F): F {
    this.#adopted.add(file.retain())
    return file
  }

  close(file: OpenFile): void {
    if (this.#adopted.delete(file)) file.release()
  }

  /** Listens at a TCP port until `close` or the end of the process. Errors: EADDRINUSE. */
  listen(port: number, address = "0.0.0.0"): Listener {
    return this.adopt(this.kernel.ports.bind(port, address))
  }

  /** Waits until something happens to one of the files, a signal is caught, or the time has come. */
  *poll(files: Iterable<OpenFile>, until: Instant = Number.POSITIVE_INFINITY): Run<void> {
    let end = until
    for (const file of files) {
      file.queue.add(this)
      end = Math.min(end, this.kernel.now + (file.retry_ms ?? Number.POSITIVE_INFINITY))
    }
    yield* this.#wait(Number.isFinite(end) ? end : undefined)
  }

  /** Reads up to `max` bytes, or "" at EOF. */
  *read(fd = 0, max = 65_536): Run<string> {
    for (;;) {
      const data = yield* this.readInterruptible(fd, max)
      if (data !== undefined) return data
      yield* this.#wait(undefined)
    }
  }

  /**
   * Reads from a descriptor, and waits for data. Returns undefined if a signal is caught or `until` passes before there
   * is any data.
   */
  *readInterruptible(fd: number, max: number, until?: Instant): Run<string | undefined> {
    const file = this.descriptor(fd)
    for (;;) {
      const data = file.take(max)
      if (data !== undefined) return data
      if (this.pending.length > 0 || (until !== undefined && this.kernel.now >= until)) return undefined
      yield* this.poll([file], until)
    }
  }

  /** Reads a line with its end, or what is left. Returns "" at EOF, and undefined as `readInterruptible` does. */
  *readLine(fd = 0, until?: Instant, lineEnd = "\n"): Run<string | undefined> {
    let line = ""
    for (;;) {
      const part = yield* this.readInterruptible(fd, 65_536, until)
      if (part === undefined) return line === "" ? undefined : line
      const end = part.indexOf(lineEnd) + 1
      if (end === 0) {
        line += part
        if (part === "") return line
        yield* this.step(10)
        if (line.length > 65_536) yield* this.hold(line.length)
      } else {
        if (end < part.length) this.descriptor(fd).putBack(part.slice(end))
        return line + part.slice(0, end)
      }
    }
  }

  /** Reads everything up to EOF. */
  *readAll(fd = 0): Run<string> {
    const parts: Array<string> = []
    let length = 0
    for (;;) {
      const part = yield* this.read(fd)
      if (part === "") return parts.join("")
      parts.push(part)
      length += part.length
      yield* this.hold(length)
      yield* this.step(10)
    }
  }

  *write(data: string, fd = 1): Run<void> {
    const file = this.descriptor(fd)
    let left = data
    try {
      while (left !== "") {
        const taken = file.write(left)
        left = left.slice(taken)
        if (left !== "") yield* this.poll([file])
      }
    } catch (error) {
      if (!(error instanceof SystemError && error.code === "EPIPE") || this.handlers.has(signals.PIPE)) throw error
      this.kernel.deliver(this, signals.PIPE)
      if (this.exitCode === undefined) throw error
      yield undefined
    }
  }

  *sleep(duration_ms: Millis): Run<void> {
    const end = this.kernel.now + duration_ms
    while (this.kernel.now < end) yield* this.#wait(end === Number.POSITIVE_INFINITY ? undefined : end)
  }

  /** Waits until the process catches a signal or one of its children ends. */
  *pause(): Run<void> {
    this.watchChildren()
    yield* this.#wait(undefined)
  }

  /** Makes the process's next wait end when a child exits. */
  watchChildren(): void {
    this.#childEnded.add(this)
  }

  /**
   * Waits for a child, and returns its exit code. With `interruptible`, a caught signal ends the wait with undefined.
   */
  *wait(child: Process, interruptible = false): Run<number | undefined> {
    while (child.exitCode === undefined) {
      if (interruptible && this.pending.length > 0) return undefined
      yield* this.pause()
    }
    this.children.delete(child)
    return child.exitCode
  }

  /** Charges a little CPU time for commands that the program has run. */
  *step(commands = 1): Run<void> {
    const used = this.#cpu.ofCommands(this.kernel.now, commands)
    if (used !== undefined) yield* this.#use(used)
  }

  /** Uses the CPU for an interpreter's computation, which may take seconds. */
  compute(used_ms: Millis): Run<void> {
    return this.#use(this.#cpu.ofComputation(used_ms))
  }

  /** Records that the process has not been in an endless loop so far. */
  progress(): void {
    this.#cpu.rest(this.kernel.now)
  }

  *#use(used: Millis): Run<void> {
    const { now, cpus } = this.kernel
    const sharers = 1 + this.kernel.processes.filter((one) => one.#cpu.isBusy).length
    const end = now + Math.ceil(used / Math.min(1, cpus / sharers))
    this.#cpu.begin(now, end, used)
    while (this.kernel.now < end) yield end
    this.#cpu.end(used)
  }

  /** The CPU time that the process has used, in milliseconds. */
  get cpu_ms(): number {
    return this.#cpu.used_ms(this.kernel.clock)
  }

  /** Sets the process's memory use. Over the container's limit, the process is killed. */
  *hold(bytes: number): Run<void> {
    this.memory = bytes
    const left_ms = this.kernel.timeToOverflow(this)
    if (left_ms === undefined) return
    yield* this.sleep(left_ms)
    this.kernel.outOfMemory(this)
    yield undefined
  }

  /**
   * Starts another program in a process of its own. Errors: those of `Kernel.load`, and EAGAIN if there are too many
   * processes.
   */
  spawn(argv: ReadonlyArray<string>, env: ReadonlyMap<string, string> = this.env): Process {
    const found = this.kernel.load(this, argv)
    return this.#child((child) => found.program(child, found.argv.slice(1)), found.argv, env, false)
  }

  /** Starts a child with the same program and descriptors. */
  fork(run: (child: Process) => Run<number>): Process {
    return this.#child(run, this.argv, this.env, true)
  }

  #child(
    run: (child: Process) => Run<number>,
    argv: ReadonlyArray<string>,
    env: ReadonlyMap<string, string>,
    isFork: boolean,
  ): Process {
    const { directory, user, descriptors } = this
    const child = this.kernel.create(this, { argv, env, directory, user, descriptors, isFork })
    child.umask = this.umask
    for (const [signal, handler] of this.handlers) if (handler === "ignore") child.handlers.set(signal, handler)
    this.children.add(child)
    child.begin(run(child))
    return child
  }

  /** Replaces the process's program with another one. */
  *exec(argv: ReadonlyArray<string>, env: ReadonlyMap<string, string> = this.env): Run<number> {
    const found = this.kernel.load(this, argv)
    this.descriptors.forgetAll()
    this.argv = found.argv
    this.isFork = false
    const given = [...env]
    this.env.clear()
    for (const [name, value] of given) this.env.set(name, value)
    for (const [signal, handler] of this.handlers) if (handler === "catch") this.handlers.delete(signal)
    return yield* found.program(this, found.argv.slice(1))
  }

  /** Called by the kernel when the process has ended. */
  ended(exitCode: number): void {
    this.exitCode = exitCode
    this.#run = undefined
    this.descriptors.forgetAll()
    this.descriptors.clear()
    for (const file of this.#adopted) this.close(file)
    this.parent?.childEnded()
    this.onEnd?.(exitCode)
  }

  childEnded(): void {
    this.#childEnded.wake()
  }

  *#wait(until: Instant | undefined): Run<void> {
    const { now } = this.kernel
    yield until
    if (this.kernel.now > now) this.progress()
  }
}

const standard: ReadonlyMap<string, number> = new Map([
  ["stdin", 0],
  ["stdout", 1],
  ["stderr", 2],
])
