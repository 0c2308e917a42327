/*
 * Each change of a virtual IP changes the rules of every container on its network, and starting `nft` costs twenty
 * times as much as the change itself. So one `nft --interactive` stays in each network namespace while changes keep
 * coming. It runs each line as one transaction.
 *
 * The shells start it, because a fork would block the daemon, and two named pipes connect it to the daemon. It exits when
 * its input closes, so it does not outlive a daemon that is killed.
 */
import { randomUUID } from "node:crypto"
import { constants, openSync, rmSync, statSync } from "node:fs"
import { Socket } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { reporting, reportUnless, unreadable } from "../../../core/unexpected.ts"
import { runProgram } from "./shells.ts"

/** How long a session stays without a change. Each has about 1 MB. */
const idle_ms_max = 30_000
/** The longest line. `nft` reads it byte by byte, so a longer one costs more than a start. */
const line_bytes_max = 8 * 1024
/** The input after which a session ends, because `nft` keeps a history of its lines. */
const input_bytes_max = 256 * 1024

/** `nft` is silent on success, but quotes a line that it cannot parse. This one follows each transaction. */
const marker = "end-of-transaction"

/** Whether the output before a marker has only that marker's own error. Leading carets belong to the previous one. */
export const isSuccess = (output: string): boolean => /^[\s^~]*Error: syntax error(?!.*Error)/s.test(output)

/** Runs a command in the background. Opening a pipe for both directions never blocks. No history file is written. */
const inBackground = `exec 3<>"$1" 4<"$1" 3>&- 5<>"$2"; shift 2; HOME=/dev/null "$@" <&4 >/dev/null 2>&5 &`

/** The sessions by the inode of their namespace, which is not reused while a session is in it. */
const sessions = new Map<number, Session>()

/**
 * Tries to apply rules in the network namespace of a process, or in this one's. Resolves with false if the session cannot
 * take them, has exited, or has refused them.
 */
export async function applyInSession(rules: string, pid?: number): Promise<boolean> {
  const line = rules.replaceAll("\n", ";")
  // A comment would hide the rest of the line, and the line editor acts on control characters.
  if (line.length > line_bytes_max || /#|[^ -~]/.test(line)) return false
  const namespace = namespaceOf(pid)
  if (namespace === undefined) return false

  const session = sessions.get(namespace) ?? new Session(pid, () => sessions.delete(namespace))
  sessions.set(namespace, session)
  return await session.apply(line)
}

/** Ends the session of a container that has exited, which would keep its namespace and interfaces alive. */
export function endSession(pid: number): void {
  for (const session of sessions.values()) if (session.pid === pid) session.end()
}

function namespaceOf(pid: number | undefined): number | undefined {
  try {
    return statSync(`/proc/${pid ?? "self"}/ns/net`).ino
  } catch (error) {
    return reportUnless("cannot find a network namespace", error, ...unreadable)
  }
}

const succeeds = (words: ReadonlyArray<string>): Promise<boolean> =>
  new Promise((resolve) => runProgram(words, "", ({ status }) => resolve(status === 0)))

class Session {
  readonly pid: number | undefined
  readonly #ended: () => void
  #input: Socket | undefined
  #errors: Socket | undefined
  #hasEnded = false
  #unread = ""
  #input_bytes = 0
  /** The callbacks of the transactions that have no result yet, in their order. */
  readonly #waiting: Array<(isApplied: boolean) => void> = []
  readonly #started: Promise<void>
  readonly #expiry = setTimeout(() => this.#waiting.length === 0 && this.end(), idle_ms_max).unref()

  constructor(pid: number | undefined, ended: () => void) {
    this.pid = pid
    this.#ended = ended
    this.#started = this.#start().catch((error: unknown) => {
      reportUnless("cannot connect to nft", error)
      this.#close()
    })
  }

  async apply(line: string): Promise<boolean> {
    await this.#started
    if (this.#hasEnded) return false
    this.#input_bytes += line.length
    this.#input?.write(`${line}\n${marker}\n`)
    this.#errors?.ref()
    return await new Promise((resolve) => this.#waiting.push(resolve))
  }

  /** Accepts no more transactions. `nft` exits after those that it already has. */
  end(): void {
    if (!this.#hasEnded) this.#ended()
    this.#hasEnded = true
    clearTimeout(this.#expiry)
    this.#input?.destroy()
  }

  async #start(): Promise<void> {
    const name = join(tmpdir(), `drydock-nft-${randomUUID()}`)
    const pipes = [`${name}.in`, `${name}.err`] as const
    try {
      if (!(await succeeds(["mkfifo", "-m", "600", ...pipes])) || this.#hasEnded) return this.#close()
      const open = (path: string, mode: number): number => openSync(path, mode | constants.O_NONBLOCK)
      this.#input = new Socket({ fd: open(pipes[0], constants.O_RDWR), readable: false }).unref()
      this.#errors = new Socket({ fd: open(pipes[1], constants.O_RDONLY), writable: false }).unref()
      for (const pipe of [this.#input, this.#errors]) pipe.on("error", reporting("cannot talk to nft"))
      this.#errors.setEncoding("utf8").on("data", (text: string) => this.#read(text))
      this.#errors.on("close", () => this.#close())

      const enter = this.pid === undefined ? [] : ["nsenter", `--net=/proc/${this.pid}/ns/net`]
      if (!(await succeeds(["sh", "-c", inBackground, "sh", ...pipes, ...enter, "nft", "-i"]))) this.#close()
    } finally {
      for (const path of pipes) rmSync(path, { force: true })
    }
  }

  #read(text: string): void {
    const outputs = (this.#unread + text).split(marker)
    this.#unread = outputs.pop() ?? ""
    for (const output of outputs) this.#waiting.shift()?.(isSuccess(output))
    if (this.#waiting.length > 0 || this.#hasEnded) return

    this.#errors?.unref()
    if (this.#input_bytes > input_bytes_max) this.end()
    else this.#expiry.refresh()
  }

  /** Called when `nft` has exited, or has not started. */
  #close(): void {
    this.end()
    this.#errors?.destroy()
    for (const resolve of this.#waiting.splice(0)) resolve(false)
  }
}
