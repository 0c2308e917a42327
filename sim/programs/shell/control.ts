/** What leaves the ordinary order of a script. */
export class Exit {
  readonly exitCode: number

  constructor(exitCode: number) {
    this.exitCode = exitCode
  }
}

export class Return extends Exit {}

/** `break` and `continue`: out of so many loops. */
export class LoopExit {
  readonly kind: "break" | "continue"
  levels: number

  constructor(kind: "break" | "continue", levels: number) {
    this.kind = kind
    this.levels = levels
  }
}

/** An error that ends a command, or a shell that reads no terminal. */
export class ShellError extends Error {
  readonly exitCode: number

  constructor(message: string, exitCode = 2) {
    super(message)
    this.exitCode = exitCode
  }
}

/** From `set -u`, or from an expansion that requires a value. */
export class UnsetVariable extends ShellError {}
