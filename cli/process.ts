import { fstatSync, writeSync } from "node:fs"
import { setTimeout as delay } from "node:timers/promises"
import { parseHost } from "../client/connection/address.ts"
import type { Endpoint } from "../client/connection/context.ts"
import type { ConnectionOptions } from "../client/connection/endpoint.ts"
import { chooseEndpoint, withOptions } from "../client/connection/endpoint.ts"
import { httpEngine } from "../client/connection/http.ts"
import { findLocalDaemon } from "../client/connection/local-daemon.ts"
import type { Engine } from "../client/engine-client.ts"
import { failoverEngine } from "../client/managers/failover.ts"
import { Managers } from "../client/managers/managers.ts"
import { defaultServers } from "../client/servers/default.ts"
import { shownText } from "../core/shown-text.ts"
import { drydockVersion } from "../core/version.ts"
import type { Cli, Console, Signals } from "./cli.ts"
import type { WithoutReader } from "./table.ts"
import { adviseOn } from "./up/advice.ts"

/** Process environment of a command line. Tests provide their own. */
export interface ProcessContext {
  out(text: string | Uint8Array): void
  err(text: string | Uint8Array): void
  /** `host` is what --host said, or "". */
  connect(host: string, options?: ConnectionOptions): Cli
  setWithoutReader?(action: WithoutReader): void
  /** What the user types to call it, if not `drydock`. */
  readonly program?: string
  /** The cluster to use when none is named, instead of this host's daemon or the simulated cluster. */
  readonly defaultHost?: string
}

let withoutReader: WithoutReader = "finish"
/** Streams whose reader has gone. They never drain. */
const unread = new Set<NodeJS.WriteStream>()
/** The listeners of commands that have to clean up before they fail because of lost output. */
const lostOutputListeners = new Set<() => void>()

/** The real process: its streams, environment, signals and clock. */
export const processContext: ProcessContext = {
  out: (text) => {
    process.stdout.write(text)
  },
  err: (text) => {
    process.stderr.write(text)
  },
  setWithoutReader(action) {
    withoutReader = action
  },
  connect(flag, options = {}) {
    const env = withOptions(process.env, flag, options)
    // The endpoint is resolved on first use, so that commands without a cluster do not depend on a docker context.
    let endpoint: Endpoint | undefined
    let engine: Engine | undefined
    const { err } = this
    const chosen = () => {
      if (!flag && this.defaultHost === undefined) endpoint ??= defaultServers(env, options.usesServers, err)
      endpoint ??= chooseEndpoint(flag, env, options, this.defaultHost ?? (() => findLocalDaemon(env)))
      return endpoint
    }
    return {
      get engine() {
        engine ??= engineAt(chosen(), options.anyManager === true, err)
        return engine
      },
      get host() {
        return chosen().host
      },
      get others() {
        return chosen().others ?? []
      },
      get tls() {
        return chosen().tls
      },
      hostOption: flag,
      out: this.out,
      err: this.err,
      drained,
      isTerminal: process.stdout.isTTY === true,
      isErrorTerminal: process.stderr.isTTY === true,
      columns: process.stdout.columns ?? 80,
      env,
      cwd: process.cwd(),
      stdin: readStdin,
      console: ownConsole,
      now: Date.now,
      sleep: (milliseconds) => delay(milliseconds),
      onInterrupt: (act) => signals.on(["SIGINT"], act),
      signals,
      async releaseReader() {
        const error = await new Promise((resolve) => process.stdout.write("", resolve))
        if (!error) withoutReader = "finish"
      },
      onLostOutput(act) {
        lostOutputListeners.add(act)
        return () => void lostOutputListeners.delete(act)
      },
    }
  },
}

const pausedNotice = "waiting, because the simulation is paused: press space on its screen, or in 'drydock watch'\n"

/** Connects to an endpoint. A command about one host uses only the first address. */
function engineAt({ host, others = [], tls }: Endpoint, anyManager: boolean, err: Cli["err"]): Engine {
  let wasPaused = false
  const onPaused = (): void => {
    // The notice is delayed, because some commands need no simulated time, and have ended by then.
    if (!wasPaused) setTimeout(err, 1_000, pausedNotice).unref()
    wasPaused = true
  }
  const connect = (to: string): Engine =>
    httpEngine(to, `Drydock-Client/${drydockVersion} (${process.platform})`, tls, undefined, onPaused, adviseOn)
  if (!anyManager) return connect(host)
  // Parse the other addresses now, so that a mistyped one does not go unnoticed until it is needed.
  for (const other of others) if (!other.startsWith("ssh://")) parseHost(other)
  const onSwitch = (from: string, to: string): void =>
    err(shownText(`${from} cannot serve the cluster: continuing on ${to}\n`))
  return failoverEngine(new Managers({ hosts: [host, ...others], connect, onSwitch }))
}

const parentCheck_ms = 200

/** Exits when npm does. npm starts commands through a shell that does not forward signals. */
export function endWithNpm(): void {
  if (process.env.npm_lifecycle_event === undefined) return
  const parent = process.ppid
  const timer = setInterval(() => {
    if (process.ppid === parent) return
    clearInterval(timer)
    process.kill(process.pid, "SIGTERM")
  }, parentCheck_ms)
  timer.unref()
}

/**
 * Makes a command fail if its output cannot be written. If only the reader has gone (`| head -1`, a closed terminal),
 * the command's `withoutReader` decides.
 */
export function endWithOutput(): void {
  for (const stream of [process.stdout, process.stderr]) {
    stream.on("error", (error: NodeJS.ErrnoException) => {
      const isReaderGone = error.code === "EPIPE" || (error.code === "EIO" && !fstatSync(stream.fd).isFile())
      if (isReaderGone && withoutReader === "finish") return void unread.add(stream)
      // Exit without a code, so that a command that has already failed keeps its own.
      if (isReaderGone && withoutReader === "stop") process.exit()

      if (!unread.has(stream)) writeError(`cannot write the output: ${error.message}\n`)
      if (lostOutputListeners.size === 0) process.exit(1)
      unread.add(stream)
      for (const act of lostOutputListeners) act()
    })
  }
}

/** Writes to stderr. What cannot be written is dropped, because a failing log is no reason to exit. */
export function writeError(text: string): void {
  try {
    writeSync(2, text)
  } catch {
    // The disk may be full, or the reader has gone.
  }
}

/**
 * Waits until the output has drained. Writes to a pipe do not block, so without this a slow reader would make the
 * output pile up in memory.
 */
async function drained(): Promise<void> {
  for (const stream of [process.stdout, process.stderr])
    if (stream.writableNeedDrain && !unread.has(stream)) await drainOrError(stream)
}

function drainOrError(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      stream.off("drain", done).off("error", done)
      resolve()
    }
    stream.on("drain", done).on("error", done)
  })
}

async function readStdin(limit = Number.POSITIVE_INFINITY): Promise<Buffer> {
  const chunks: Buffer[] = []
  let length = 0
  for await (const chunk of process.stdin) {
    chunks.push(Buffer.from(chunk))
    length += chunk.length
    if (length > limit) break
  }
  return Buffer.concat(chunks)
}

const ownConsole: Console = {
  get isTerminal() {
    return process.stdin.isTTY === true
  },
  open: (isRaw) => {
    if (isRaw && process.stdin.isTTY) process.stdin.setRawMode(true)
    return process.stdin
  },
  close: () => {
    if (process.stdin.isTTY) process.stdin.setRawMode(false)
    // A pipe that somebody still writes to would keep this process alive.
    process.stdin.destroy()
  },
  size: () => ({ rows: process.stdout.rows ?? 24, columns: process.stdout.columns ?? 80 }),
  onResize: (act) => {
    process.stdout.on("resize", act)
    return () => {
      process.stdout.off("resize", act)
    }
  },
}

const signals: Signals = {
  on(names, act) {
    for (const name of names) process.on(name, act)
    return () => {
      for (const name of names) process.off(name, act)
    }
  },
  exit: (code) => process.exit(code),
}
