// A fork blocks the daemon's event loop, and with it Raft and the API, for longer the larger the daemon is. So the
// host's programs are started by small shells. A few always stay, and the others while commands keep coming.
import { spawn } from "node:child_process"
import { randomUUID } from "node:crypto"
import { Socket } from "node:net"
import { disconnected, reporting, reportUnless } from "../../../core/unexpected.ts"

export interface ProgramResult {
  readonly status: number
  readonly stdout: string
  readonly stderr: string
}

const idle_ms_max = 5_000
const idleShells = new Set<Shell>()
/** How many shells stay however long they are idle. Each has about 100 kB. */
const keptShells = 4

/** Starts the shells that stay, so that the first tasks do not wait for their forks. */
export function startShells(): void {
  for (let count = idleShells.size; count < keptShells; count++) new Shell().run(["true"], "", () => {})
}

/** Runs a program with this input. Returns a function that ends it early. */
export function runProgram(
  words: ReadonlyArray<string>,
  input: string,
  done: (result: ProgramResult) => void,
): () => void {
  const shell = [...idleShells].at(-1) ?? new Shell()
  return shell.run(words, input, done)
}

const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`

/** Runs one program at a time. It exits when its input closes, so it does not outlive a daemon that is killed. */
class Shell {
  /** The shell, in a process group of its own, which includes the running program. */
  readonly #process = spawn("sh", [], { detached: true })
  /** A text that marks the end of both outputs of a program. */
  readonly #marker = randomUUID()
  readonly #output = { stdout: "", stderr: "" }
  #done: ((result: ProgramResult) => void) | undefined
  #expiry: NodeJS.Timeout | undefined

  constructor() {
    this.#process.on("error", ({ message }) => this.#ended(message))
    this.#process.on("exit", (code, signal) => this.#ended(`its shell exited with ${signal ?? code}`))
    // A process that got no file descriptors has no streams, and reports an error.
    this.#process.stdin?.on("error", reporting("cannot write to a shell", ...disconnected))
    for (const name of ["stdout", "stderr"] as const)
      this.#process[name]?.setEncoding("utf8").on("data", (text: string) => {
        this.#output[name] += text
        this.#finishIfComplete()
      })
  }

  run(words: ReadonlyArray<string>, input: string, done: (result: ProgramResult) => void): () => void {
    this.#setIdle(false)
    this.#done = done
    const command = words.map(quoted).join(" ")
    // A pipe costs another process.
    const program = input === "" ? `(${command}) </dev/null` : `printf %s ${quoted(input)} 2>/dev/null | ${command}`
    // The braces keep a command that was cut off from running.
    this.#process.stdin?.write(`{ ${program}; printf %03d${this.#marker} $? >&2; printf ${this.#marker}; }\n`)
    return () => {
      if (this.#done === done) this.#kill()
    }
  }

  #finishIfComplete(): void {
    const { stdout, stderr } = this.#output
    const done = this.#done
    if (!done || !stderr.endsWith(this.#marker) || !stdout.endsWith(this.#marker)) return
    Object.assign(this.#output, { stdout: "", stderr: "" })
    this.#done = undefined
    this.#setIdle(true)

    const end = -this.#marker.length
    done({ status: Number(stderr.slice(end - 3, end)), stdout: stdout.slice(0, end), stderr: stderr.slice(0, end - 3) })
  }

  /** Marks the shell as idle or busy. An idle shell does not keep this process alive. */
  #setIdle(isIdle: boolean): void {
    const pipes = this.#process.stdio?.filter((pipe) => pipe instanceof Socket) ?? []
    for (const handle of [this.#process, ...pipes]) handle[isIdle ? "unref" : "ref"]()
    clearTimeout(this.#expiry)
    idleShells.delete(this)
    if (!isIdle) return
    idleShells.add(this)
    this.#expiry = setTimeout(() => idleShells.size > keptShells && this.#retire(), idle_ms_max).unref()
  }

  /** Lets an idle shell exit. What it has started in the background keeps running. */
  #retire(): void {
    idleShells.delete(this)
    this.#process.stdin?.end()
  }

  #kill(): void {
    this.#done = undefined
    idleShells.delete(this)
    try {
      if (this.#process.pid !== undefined) process.kill(-this.#process.pid)
    } catch (error) {
      reportUnless("cannot stop a shell", error, "ESRCH")
    }
  }

  #ended(reason: string): void {
    const done = this.#done
    this.#done = undefined
    clearTimeout(this.#expiry)
    idleShells.delete(this)
    done?.({ status: -1, stdout: "", stderr: reason })
  }
}
