import type { Readable } from "node:stream"
import type { Engine } from "../client/engine-client.ts"
import type { TlsOptions } from "../nodes/engine/client/client.ts"

/** The terminal or pipe on standard input, for a process elsewhere that reads from it. */
export interface Console {
  readonly isTerminal: boolean
  /** Opens the input. With `isRaw`, every key is delivered at once, including ctrl-C, and nothing is echoed. */
  open(isRaw: boolean): Readable
  close(): void
  size(): { readonly rows: number; readonly columns: number }
  /** Calls back whenever the terminal is resized, until the returned function is called. */
  onResize(act: () => void): () => void
}

/** The signals of a real process. */
export interface Signals {
  /** Calls back on these signals instead of exiting, until the returned function is called. */
  on(names: ReadonlyArray<string>, act: (name: string) => void): () => void
  /** Exits the process at once. It is for a signal that no handler is waiting for. */
  exit(code: number): void
}

/** A finding of a rehearsal, as text. */
export interface Found {
  readonly text: string
  readonly detail?: string
  /** Its line in the stack's file. Undefined for a finding about the whole stack. */
  readonly line?: number
}

export interface Playable extends Found {
  /** Runs the scenario again and returns the recording, which begins at its first checkpoint. */
  readonly record: () => Promise<string>
}

/** The environment of a command: streams, engine client, clock and process settings. */
export interface Cli {
  readonly engine: Engine
  /** The address of the engine, as given. */
  readonly host: string
  /** The further addresses that were given after `host`. */
  readonly others?: ReadonlyArray<string>
  /** The value of --host, if it was given. */
  readonly hostOption?: string
  /** The command's name in messages. Default: drydock. */
  readonly program?: string
  readonly tls?: TlsOptions | undefined
  /** Writes to stdout. Bytes are written as they are, because what a container prints need not be text. */
  out(text: string | Uint8Array): void
  err(text: string | Uint8Array): void
  /** Resolves when `out` and `err` can take more. If absent, they always can. */
  readonly drained?: (() => Promise<void>) | undefined
  /** Whether stdout is a terminal: progress is then redrawn in place. */
  readonly isTerminal: boolean
  /** The width of that terminal. */
  readonly columns: number
  /** Whether stderr is a terminal, if that may differ from `isTerminal`. */
  readonly isErrorTerminal?: boolean
  readonly env: Readonly<Record<string, string | undefined>>
  readonly cwd: string
  /** Reads all of stdin, or stops once more than `limit` bytes have arrived. */
  stdin(limit?: number): Promise<Buffer>
  /** The interactive input. Absent if there is none. */
  readonly console?: Console
  /** Milliseconds since the epoch. */
  now(): number
  sleep(milliseconds: number): Promise<void>
  /** Calls back on SIGINT instead of exiting, until the returned function is called. */
  onInterrupt(act: () => void): () => void
  readonly signals?: Signals
  /** Calls back instead of exiting when the output cannot be written, until the returned function is called. */
  readonly onLostOutput?: (act: () => void) => () => void
  /** Waits until the output so far is written. From then on, the command does not fail if its reader closes the pipe. */
  readonly releaseReader?: () => Promise<void>
  /** Called for each file that a stack or project is read from. */
  readonly onRead?: (path: string, bytes: Uint8Array) => void
  /** Receives a rehearsal's findings, so that they can be replayed. Absent where they can only be printed. */
  readonly offer?: (found: ReadonlyArray<Playable>) => void
}
