/** Something that happens to an object, such as "Container shop-web-1". */
export interface ProgressLine {
  readonly id: string
  readonly text?: string
  readonly status?: string
  /** Where it is done, it has ended this way. */
  readonly end?: "done" | "failed" | "warned"
}

export interface Progress {
  readonly isDry: boolean
  /** "tty", "plain", "json" or "quiet". */
  readonly mode: string
  /** Operations at the same time; undefined: as many as there are. */
  readonly parallel: number | undefined
  readonly tell: (step: ProgressLine) => void
  /** The same where containers write meanwhile: nothing is drawn over. */
  readonly tellAmong: (step: ProgressLine) => void
  /** Shows how the time passes, until something is done. */
  readonly during: <A>(work: Promise<A>) => Promise<A>
  /** Something else is written now: what was drawn stays above it. */
  readonly leave: () => void
  /** For containers' own output, which may have colours. */
  readonly hasColours: boolean
}

/** The same for when containers write to the terminal: in plain lines, or not at all. */
export const undrawn = (progress: Progress, isSilent = false): Progress => ({
  ...progress,
  mode: progress.mode === "tty" ? "plain" : progress.mode,
  tell: isSilent ? () => {} : progress.tellAmong,
  during: (work) => work,
})
