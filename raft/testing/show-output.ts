import type { RaftOutput } from "../io.ts"
import { type MemberId, none } from "../types.ts"
import { showConfiguration, showEntries, showSnapshot } from "./show.ts"

type Told = Exclude<RaftOutput, { readonly type: "send" | "save" }>

/** One line for any output except messages and saves. */
export function showOutput(id: MemberId, output: Told): string {
  switch (output.type) {
    case "role":
      return `${id} ${showRole(output)}`
    case "configuration":
      return `${id} goes by ${showConfiguration(output.configuration)} from ${output.index} on`
    case "committed":
      return `${id} applies ${showEntries(output.entries)}`
    case "restore":
      return `${id} restores ${showSnapshot(output.snapshot)}`
    case "snapshot-due":
      return `${id} wants a snapshot at ${output.index}`
    case "read":
      return `${id} answers ${output.contexts.map((context) => `read ${context}`).join(", ")} with the state at ${output.index}`
    case "read-lost":
      return `${id} gives up ${output.contexts.map((context) => `read ${context}`).join(", ")}`
  }
}

function showRole({ role, term, leader }: Extract<RaftOutput, { type: "role" }>): string {
  if (role === "stopped") return `stops in term ${term}: it was removed`
  if (role !== "follower") return `becomes ${role} in term ${term}`
  if (leader === none) return `is follower in term ${term}, and knows no leader`
  return `is follower of ${leader} in term ${term}`
}

/** The order in which the outputs of one step are printed. It only serves readers of a transcript. */
const ranks: Readonly<Record<RaftOutput["type"], number>> = {
  role: 0,
  configuration: 1,
  "read-lost": 2,
  send: 3,
  save: 4,
  restore: 5,
  committed: 6,
  read: 7,
  "snapshot-due": 8,
}

export const sortForReading = (outputs: ReadonlyArray<RaftOutput>): ReadonlyArray<RaftOutput> =>
  [...outputs].sort((a, b) => ranks[a.type] - ranks[b.type])
