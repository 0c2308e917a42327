/** Position in a compose file. Lines and columns count from 1; columns are UTF-16 units. */
export interface Position {
  readonly line: number
  readonly column: number
  /** The file of this position. Set if the value may come from another file than the one being read. */
  readonly source?: Source
}

/** A file with its name as given by the user ("-" for stdin), and its lines. */
export interface Source {
  readonly file: string
  readonly lines: ReadonlyArray<string>
}

/** A position with its file name and the text of its line. */
export interface SourceLocation {
  readonly line: number
  readonly column: number
  readonly file: string
  readonly source: string
}

export type ComposeErrorKind =
  | "yaml"
  | "version"
  | "forbidden"
  | "interpolation"
  | "schema"
  | "decode"
  | "file"
  | "conversion"
  | "extends"
  | "include"
  | "merge"
  | "consistency"

/** An error that makes a stack unusable. `message` is Docker's. */
export interface ComposeError {
  readonly kind: ComposeErrorKind
  readonly message: string
  readonly location: SourceLocation
  /** The keys that lead to the value in question, where they are known. */
  readonly path?: ReadonlyArray<string | number>
  /** A suggestion for the user. */
  readonly hint?: string
  /** The message of `docker stack deploy`, if it differs from that of `docker stack config`. */
  readonly deployMessage?: string
}

/** The command that reports an error. Docker's messages for forbidden properties differ between the two. */
export type StackCommand = "config" | "deploy"

export const sentenceFor = (error: ComposeError, command: StackCommand): string =>
  command === "deploy" ? (error.deployMessage ?? error.message) : error.message
