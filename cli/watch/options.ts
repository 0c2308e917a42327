import type { Engine } from "../../client/engine-client.ts"
import type { Millis } from "../../core/instant.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import type { HistorySnapshot } from "./app/history.ts"
import type { ReadHistory } from "./app/history-reader.ts"
import type { View } from "./app/views.ts"
import type { Output } from "./terminal.ts"

/** Process environment of a live screen. */
export interface ScreenIo {
  readonly stdout: Output
  readonly stdin: NodeJS.ReadStream
  readonly env: Readonly<Record<string, string | undefined>>
  /** Stops the process until it is continued. The default does what ctrl-Z does. */
  readonly suspend?: () => Promise<void>
}

/** Output of `watch`: process.stdout and so on. `columns` overrides the width of stdout. */
export interface WatchIo extends ScreenIo {
  readonly stderr: { write(text: string): unknown }
  /** Whether stdout is a terminal. */
  readonly isTTY: boolean
  readonly columns?: number | undefined
}

export interface StartOptions {
  /**
   * Returns the cluster's status. It is called for each poll. If a call after the first fails, that is shown, and it is
   * called again.
   */
  readonly status: () => ClusterStatus | Promise<ClusterStatus>
  /** Executes the screen's actions, and reads logs. A recording has none. */
  readonly engine?: {
    /** The client to use, given the latest status. */
    readonly client: (status: ClusterStatus) => Engine
    /** Whether the cluster runs in another process. */
    readonly remote: boolean
  }
  readonly view?: View
  readonly isReadOnly?: boolean
  /** Whether the first view guides a new user through the first experiment. */
  readonly isDemo?: boolean
  /** Reads earlier states of the cluster, if it has a history. */
  readonly readHistory?: ReadHistory
  /** The moment of a recording at which the screen begins. `status` then returns the recording's end. */
  readonly replay?: { readonly snapshot: HistorySnapshot; readonly playing: boolean }
  /** Hints for the bottom of the screen, the most important first. */
  readonly hint?: ReadonlyArray<string>
  /** The time between two polls. A screen polls at most ten times a second. */
  readonly interval_ms?: Millis
  /** Without a terminal: how long the first picture waits for the cluster to settle. */
  readonly timeout_ms?: Millis
  /** Called when the user leaves by a key, a signal or a closed pipe, but not by stop(). */
  readonly onQuit?: () => void
}

export interface ScreenOptionsWithSource {
  /**
   * Settles when nothing is shown any more, and the terminal is restored. Rejects only if the output of lines cannot
   * continue.
   */
  readonly done: Promise<void>
  stop(): void
}
