/** Whoever follows a migration and decides about it. Texts end with a newline. */
export interface User {
  report(text: string): void
  warn(text: string): void
  /** Resolves if the user wants to go on despite the warning, and throws otherwise. */
  confirm(warning: string): Promise<void>
  /** Calls back when the user wants to stop, until the returned function is called. */
  onInterrupt(act: () => void): () => void
}

export interface Clock {
  now(): number
  sleep(milliseconds: number): Promise<void>
}

export const bulletList = (items: ReadonlyArray<string>): string => items.map((item) => ` - ${item}\n`).join("")
