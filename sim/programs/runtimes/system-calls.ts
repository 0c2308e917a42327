import { bytesOf, textOf } from "../../../core/files/bytes.ts"
import { connectTime, waits } from "../../docker/engine/networks/sandbox.ts"
import { SystemError } from "../../docker/files/error.ts"
import { openStream } from "../../docker/http/stream.ts"
import { DeviceFile, makePipe, type OpenFile } from "../../docker/kernel/open-file.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { signalNames, signals } from "../../docker/kernel/signals.ts"
import { isLoopback, Listener, Socket } from "../../docker/kernel/socket.ts"
import { Terminal } from "../../docker/kernel/terminal.ts"
import { binary, fileCalls, type SystemCall } from "./file-calls.ts"
import { libraryCalls } from "./library-calls.ts"
import { scryptMix } from "./scrypt.ts"
import { Sqlite } from "./sqlite/sqlite.ts"
import { connectAt, listenAt } from "./unix-sockets.ts"

/** Thrown through the interpreter when its program calls `exit`. */
export class Exit extends Error {
  readonly code: number

  constructor(code: number) {
    super("exit")
    this.code = code
  }
}

const descriptors_max = 1_024
const read_max = 65_536
const [moduleCredit_ms, credit_max_ms] = [40, 30_000]

const connectErrors = { open: "ENETUNREACH", refused: "ECONNREFUSED", unreachable: "EHOSTUNREACH", silent: "ETIMEDOUT" }

const listOf = (value: unknown): ReadonlyArray<unknown> => (Array.isArray(value) ? value : [])

/** All that a user's program can do: its own container's files, processes and network. Only `poll`, `print`, `scrypt` and `sqlite` wait. */
export class SystemCalls {
  readonly #process: Process
  readonly #calls: ReadonlyMap<string, SystemCall>
  /** Sockets and pipes. Numbers are not used twice. */
  readonly #files = new Map<number, OpenFile>()
  #lastDescriptor = 16
  #sqlite: Sqlite | undefined
  /** How much longer it may compute before it is taken for an endless loop: a program of many modules has much to set up. */
  credit_ms = 0

  constructor(process: Process, setup: object) {
    this.#process = process
    this.#calls = new Map(
      Object.entries({
        ...libraryCalls,
        ...fileCalls(process),
        ...this.#processCalls(setup),
        ...this.#streamCalls(),
      }),
    )
  }

  /**
   * As `InterpreterHost.systemCall`. Bytes are returned as they are. The first character of any other reply says what
   * follows: `"` a text, `=` a value in JSON, and `!` an error's code and message.
   */
  *execute(request: string, bytes: Uint8Array): Run<string | Uint8Array> {
    const data = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1")
    try {
      const [name, ...args] = listOf(JSON.parse(request))
      let result: unknown
      if (name === "poll") result = yield* this.#poll(args)
      else if (name === "scrypt") result = yield* scryptMix(this.#process, Number(args[0]), data)
      else if (name === "sqlite") {
        this.#sqlite ??= new Sqlite(this.#process)
        result = yield* this.#sqlite.call(args)
      } else if (name === "print") yield* this.#process.write(data, Number(args[0]))
      else result = this.#calls.get(String(name))?.(args, data)
      // Killed by its own signal.
      if (this.#process.exitCode !== undefined) yield undefined
      if (result instanceof Uint8Array) return result
      return typeof result === "string" ? `"${result}` : `=${JSON.stringify(result ?? null)}`
    } catch (error) {
      if (error instanceof SystemError) return `!${error.code} ${error.message}`
      // An argument that is neither a text nor a number.
      if (error instanceof TypeError || error instanceof SyntaxError) return "!EINVAL Invalid argument"
      throw error
    }
  }

  #processCalls(setup: object): Readonly<Record<string, SystemCall>> {
    const process = this.#process
    const { kernel } = process
    return {
      setup: () => ({
        ...setup,
        pid: process.pid,
        ppid: process.parent?.pid ?? 0,
        uid: process.user.uid,
        gid: process.user.gid,
        env: [...process.env].map((pair) => pair.map(textOf)),
        hostname: kernel.hostname,
        terminals: [0, 1, 2].map((fd) => process.descriptors.get(fd) instanceof Terminal),
        signals: signalNames,
      }),
      exit: ([code]) => {
        throw new Exit(Number(code) & 255)
      },
      now: () => kernel.wallClock,
      monotonic: () => kernel.now,
      usage: () => ({ memory: process.memory, cpu_ms: process.cpu_ms }),
      random: ([length]) =>
        Uint8Array.from({ length: Math.min(Number(length), read_max) }, () => kernel.random.uint32()),
      /** It is loading its modules, which is no endless loop. */
      progress: () => {
        this.credit_ms = Math.min(this.credit_ms + moduleCredit_ms, credit_max_ms)
        process.progress()
      },
      signal: ([signal, isCaught]) =>
        void (isCaught ? process.handlers.set(Number(signal), "catch") : process.handlers.delete(Number(signal))),
      /** Takes a SIGINT that has come while it computes. */
      interrupted: () => process.pending[0] === signals.INT && process.pending.shift() !== undefined,
      kill: ([pid, signal]) => kernel.kill(process, Number(pid), Number(signal)),
      spawn: (args) => this.#spawn(args),
    }
  }

  /** Each stream is "pipe", "ignore" or inherited; the child reads the first and the fourth. Returns the child's ID and the parent's ends of the pipes. */
  #spawn([argv, env, directory, streams]: ReadonlyArray<unknown>): unknown {
    const process = this.#process
    const words = (list: unknown) => listOf(list).map((word) => bytesOf(String(word)))
    const variables = new Map(
      listOf(env)
        .map(words)
        .map(([name = "", value = ""]) => [name, value]),
    )
    const before = process.directory
    try {
      if (directory) process.chdir(bytesOf(String(directory)))
      const child = process.spawn(words(argv), variables)
      const ends = listOf(streams).map((kind, fd) => {
        if (kind === "ignore") child.setDescriptor(fd, new DeviceFile("null", () => 0))
        if (kind !== "pipe") return null
        const { reader, writer } = makePipe()
        const reads = fd === 0 || fd === 3
        child.setDescriptor(fd, reads ? reader : writer)
        return this.#add(reads ? writer : reader)
      })
      return [child.pid, ...ends]
    } finally {
      process.directory = before
    }
  }

  #streamCalls(): Readonly<Record<string, SystemCall>> {
    const process = this.#process
    const addresses = () => process.kernel.network?.interfaces().map(({ address }) => address) ?? []
    return {
      interfaces: addresses,
      resolve: ([name]) => this.#resolve(String(name)),
      /** The workers of a cluster share a port. */
      listen: ([port, given, isShared]) => {
        const [address = ""] = this.#resolve(String(given))
        if (address !== "0.0.0.0" && !isLoopback(address) && !addresses().some((own) => own.startsWith(`${address}/`)))
          throw new SystemError("EADDRNOTAVAIL")
        const { ports } = process.kernel
        const listener =
          (isShared ? ports.find(Number(port), address) : undefined) ?? ports.bind(Number(port) & 0xffff, address)
        return [this.#add(listener), listener.port, address]
      },
      listenAt: ([path]) => this.#add(listenAt(process, process.path(bytesOf(String(path))))),
      connectAt: ([path]) => {
        const end = connectAt(process, process.path(bytesOf(String(path))))
        return typeof end === "string" ? { error: end, after_ms: 0 } : { fd: this.#add(end) }
      },
      accept: ([fd]) => {
        const listener = this.#file(fd)
        const socket = listener instanceof Listener ? listener.accept() : undefined
        return socket && [this.#add(socket), socket.remoteAddress]
      },
      connect: ([address, port]) => this.#connect(address === "0.0.0.0" ? "127.0.0.1" : String(address), Number(port)),
      /** No bytes: the end. Null: nothing yet. */
      read: ([fd, max]) => {
        const data = this.#file(fd).take(Number(max) || read_max)
        return data === undefined ? null : binary(data)
      },
      write: ([fd], data) => this.#file(fd).write(data),
      shutdown: ([fd]) => {
        const file = this.#file(fd)
        if (file instanceof Socket) file.shutDown()
        else process.close(file)
      },
      close: ([fd]) => {
        process.close(this.#file(fd))
        this.#files.delete(Number(fd))
      },
    }
  }

  #resolve(name: string): ReadonlyArray<string> {
    if (/^\d+(\.\d+){3}$/.test(name)) return [name]
    if (name === "" || name === "::") return ["0.0.0.0"]
    if (name === "localhost" || name === "::1") return ["127.0.0.1"]
    const hosts = this.#process.files.find("/etc/hosts")
    const lines = hosts?.type === "file" ? hosts.data.split("\n").map((line) => line.split(/\s+/)) : []
    const line = lines.find(([address = "", ...names]) => /^[\d.]+$/.test(address) && names.includes(name))
    return line?.slice(0, 1) ?? this.#process.kernel.network?.resolve(name) ?? []
  }

  /** A descriptor or an error, and when the client learns of it. Nothing outside the simulation can be reached. */
  #connect(address: string, port: number): object {
    const { network, ports } = this.#process.kernel
    const own = isLoopback(address) ? ports.find(port, address) : undefined
    if (own) return { fd: this.#add(own.connect(address)) }
    const connection = network?.connect(address, port) ?? { state: "refused" }
    const after_ms = connectTime(connection)
    if (after_ms > waits.silent) return { error: connectErrors.silent, after_ms: waits.silent }
    if (connection.state === "open" && connection.server) return { fd: this.#add(openStream(connection)), after_ms }
    return { error: connectErrors[connection.state], after_ms }
  }

  /** Waits until a file can be read or written, a signal is caught, a child ends, or the time is over. `quiet` leaves signals for later. */
  *#poll([readers, writers, timeout_ms, quiet]: ReadonlyArray<unknown>): Run<object> {
    const process = this.#process
    const until =
      process.kernel.now + (typeof timeout_ms === "number" ? Math.ceil(timeout_ms) : Number.POSITIVE_INFINITY)
    for (;;) {
      const ended = [...process.children].filter(({ exitCode }) => exitCode !== undefined)
      for (const child of ended) process.children.delete(child)
      const events = {
        readable: listOf(readers).filter((fd) => this.#file(fd).isReadable),
        writable: listOf(writers).filter((fd) => this.#file(fd).isWritable),
        signals: quiet ? [] : process.pending.splice(0),
        exits: ended.map(({ pid, exitCode, killed }) => [pid, exitCode, killed]),
      }
      if (process.kernel.now >= until || Object.values(events).some(({ length }) => length > 0)) return events
      process.watchChildren()
      yield* process.poll(
        [...listOf(readers), ...listOf(writers)].map((fd) => this.#file(fd)),
        until,
      )
    }
  }

  #add(file: OpenFile): number {
    this.#process.adopt(file)
    if (this.#files.size >= descriptors_max) {
      this.#process.close(file)
      throw new SystemError("EMFILE")
    }
    this.#files.set(++this.#lastDescriptor, file)
    return this.#lastDescriptor
  }

  #file(fd: unknown): OpenFile {
    return this.#files.get(Number(fd)) ?? this.#process.descriptor(Number(fd))
  }
}
