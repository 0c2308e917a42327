/** A file that is written inside the Dockerfile. With `expands`, variables in it are replaced. */
export interface HereDocument {
  readonly name: string
  readonly text: string
  readonly expands: boolean
}

export interface Instruction {
  /** The instruction's name, in capitals. */
  readonly name: string
  /** The instruction's first line, counted from 1. */
  readonly line: number
  /** The instruction's last line, including continuations and here-documents. */
  readonly end: number
  /** The instruction as it was written, on one line and without here-documents. */
  readonly source: string
  readonly flags: ReadonlyMap<string, string>
  /** What follows the name and its flags, on one line. */
  readonly text: string
  /** The words of the JSON form. */
  readonly json?: ReadonlyArray<string>
  readonly documents: ReadonlyArray<HereDocument>
}

/** The instruction as `docker build` prints it. */
export const sourceOf = ({ name, flags, text }: Instruction): string =>
  [name, ...[...flags].map(([flag, value]) => `--${flag}=${value}`), text].join(" ").trimEnd()
