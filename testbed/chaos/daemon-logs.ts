import { closeSync, openSync, readFileSync } from "node:fs"
import type { NodeProcess } from "../node-process.ts"

const poll_ms = 10

interface Followed {
  readonly node: NodeProcess
  readonly file: number
  /** The last line, until it is complete. */
  rest: string
}

/** Follows the daemons' logs, to aim faults at leaders and snapshots. No term may have two leaders. */
export class DaemonLogs {
  readonly #followed: ReadonlyArray<Followed>
  readonly #found: (finding: string) => void
  readonly #leaders = new Map<number, NodeProcess>()
  readonly #snapshots = new Map<NodeProcess, number>()
  readonly #timer = setInterval(() => this.#poll(), poll_ms)
  #term = 0

  constructor(nodes: ReadonlyArray<NodeProcess>, found: (finding: string) => void) {
    this.#followed = nodes.map((node) => ({ node, file: openSync(node.logFile, "r"), rest: "" }))
    this.#found = found
    this.#poll()
  }

  /** The latest term that had a leader. */
  get term(): number {
    return this.#term
  }

  get leader(): NodeProcess | undefined {
    return this.#leaders.get(this.#term)
  }

  /** A leader that is elected again is no change. */
  get leaderChanges(): number {
    const leaders = [...this.#leaders].sort(([a], [b]) => a - b).map(([, node]) => node)
    return leaders.filter((node, at) => at > 0 && node !== leaders[at - 1]).length
  }

  /** How many snapshots a manager has begun to save. */
  snapshotsOf(node: NodeProcess): number {
    return this.#snapshots.get(node) ?? 0
  }

  close(): void {
    clearInterval(this.#timer)
    this.#poll()
    for (const { file } of this.#followed) closeSync(file)
  }

  #poll(): void {
    for (const followed of this.#followed) {
      const lines = (followed.rest + readFileSync(followed.file, "utf8")).split("\n")
      followed.rest = lines.pop() ?? ""
      for (const line of lines) this.#read(followed.node, line)
    }
  }

  #read(node: NodeProcess, line: string): void {
    if (line.includes(" saves a snapshot ")) this.#snapshots.set(node, this.snapshotsOf(node) + 1)
    const term = Number(/ leads term=(\d+)$/.exec(line)?.[1])
    if (Number.isNaN(term)) return
    const other = this.#leaders.get(term)
    if (other) this.#found(`term ${term} had two leaders: ${other.name} and ${node.name}`)
    this.#leaders.set(term, node)
    this.#term = Math.max(this.#term, term)
  }
}
