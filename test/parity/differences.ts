/** Where Drydock is known to differ from Docker's swarm. Drydock's answer is pinned, so that no other difference hides here. */
export interface Difference {
  /** Word for word a line of docs/compatibility.md. */
  readonly reason: string
  /** Drydock's answers, by case and observation. */
  readonly drydock: Readonly<Record<string, Readonly<Record<string, string | undefined>>>>
}

export const differences: ReadonlyArray<Difference> = []
