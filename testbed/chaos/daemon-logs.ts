import { closeSync, openSync, readFileSync } from "node:fs"
import type { NodeProcess } from "../node-process.ts"
import { Promises } from "./promises.ts"

const poll_ms = 10

interface Followed {
  readonly node: NodeProcess
  readonly file: number
  /** The last line, until it is complete. */
  rest: string
}

/** Follows the daemons' logs, to aim faults at leaders, votes and snapshots. No term may have two leaders, and no member may break a promise. */
export class DaemonLogs {
  readonly #followed: ReadonlyArray<Followed>
  readonly #found: (finding: string) => void
  readonly #leaders = new Map<number, NodeProcess>()
  readonly #snapshots = new Map<NodeProcess, number>()
  /** A manager that is demoted and promoted again is a new member. */
  readonly #members = new Map<NodeProcess, { readonly id: string; readonly promises: Promises }>()
  /** The managers in the order of their votes. */
  readonly voters: Array<NodeProcess> = []
  readonly #timer = setInterval(() => this.#poll(), poll_ms)
  #term = 0
  /** How often a member was compared with its promises. */
  restarts = 0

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

  /** The leader of this term has counted on the manager's disk up to this index. */
  acknowledged(node: NodeProcess, term: number, index: number): void {
    // Its earlier starts must not be judged by this.
    this.#poll()
    this.#members.get(node)?.promises.acknowledged(term, index)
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

  #brokenPromise(node: NodeProcess, line: string): string | undefined {
    const [, term, candidate] = / votes term=(\d+) candidate=(\w+)$/.exec(line) ?? []
    if (candidate) {
      this.voters.push(node)
      return this.#members.get(node)?.promises.voted(Number(term), candidate)
    }

    const [, id, ...state] = / Raft state member=(\d+) term=(\d+) vote=(\d+) lastIndex=(\d+)$/.exec(line) ?? []
    if (id === undefined) return undefined
    if (this.#members.get(node)?.id !== id) this.#members.set(node, { id, promises: new Promises() })
    else this.restarts++
    const [restored = 0, vote = 0, lastIndex = 0] = state.map(Number)
    return this.#members.get(node)?.promises.restarted({ term: restored, vote, lastIndex })
  }

  #read(node: NodeProcess, line: string): void {
    const broken = this.#brokenPromise(node, line)
    if (broken) this.#found(`${node.name} ${broken}`)
    if (line.includes(" saves a snapshot ")) this.#snapshots.set(node, this.snapshotsOf(node) + 1)
    const term = Number(/ leads term=(\d+)$/.exec(line)?.[1])
    if (Number.isNaN(term)) return
    const other = this.#leaders.get(term)
    if (other) this.#found(`term ${term} had two leaders: ${other.name} and ${node.name}`)
    this.#leaders.set(term, node)
    this.#term = Math.max(this.#term, term)
  }
}
