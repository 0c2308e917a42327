import { defaultBehaviour, defaultLimits, defaultTiming, type RaftOutput } from "../../../raft/index.ts"
import { goodDisk } from "../../disk/disk.ts"
import { goodConditions } from "../../network/conditions.ts"
import type { Observation } from "../../raft/observation.ts"
import { describe, type Operation } from "./history.ts"
import type { RaftPlan } from "./plan.ts"

/** One line for an event; undefined if it is not relevant. */
export function describeEvent(event: Observation): string | undefined {
  const name = `member ${event.member.id}`
  switch (event.type) {
    case "started": {
      const { term, lastIndex, snapshotIndex } = event.status
      return `${name} starts: term ${term}, log to ${lastIndex}, snapshot ${snapshotIndex}`
    }
    case "crashed":
      return `${name} crashes`
    case "asked":
      return undefined
    case "stepped": {
      const parts = event.outputs.flatMap((output) => partOf(output) ?? [])
      return parts.length > 0 ? `${name}: ${parts.join("; ")}` : undefined
    }
  }
}

export function describeOperation(what: string, operation: Operation): string {
  return `${what}: ${describe(operation)}`
}

function partOf(output: RaftOutput): string | undefined {
  switch (output.type) {
    case "save": {
      const { hardState, snapshot, truncateFrom, entries, ticket } = output
      const first = entries[0]
      const parts = [
        hardState && `term ${hardState.term} vote ${hardState.vote} commit ${hardState.commit}`,
        snapshot && `snapshot ${snapshot.index}`,
        truncateFrom !== undefined && `drops from ${truncateFrom}`,
        first && `entries ${first.index} to ${first.index + entries.length - 1} of term ${entries.at(-1)?.term}`,
      ]
      return `save ${ticket} (${parts.filter(Boolean).join(", ")})`
    }
    case "send": {
      const { type, term } = output.message
      return type.includes("vote") || type === "timeout-now" || type === "removed"
        ? `${type} of term ${term} to ${output.to}`
        : undefined
    }
    case "committed":
      return `applies ${output.entries[0]?.index} to ${output.entries.at(-1)?.index}`
    case "restore":
      return `restores snapshot ${output.snapshot.index}`
    case "role":
      return `${output.role} in term ${output.term}, leader ${output.leader}`
    case "configuration":
      return `configuration ${JSON.stringify(output.configuration)} from ${output.index}`
    case "read":
      return `reads at ${output.index}`
    default:
      return undefined
  }
}

/** A plan as text: differences from the defaults, then the steps. */
export function describePlan(plan: RaftPlan): ReadonlyArray<string> {
  const { size, spares, timing, limits, behaviour, network, disk, clientNetwork, clients, steps } = plan
  return [
    `  ${size} voters, ${spares} spares`,
    `  timing ${differences(timing, defaultTiming)}, limits ${differences(limits, defaultLimits)}`,
    `  behaviour ${differences(behaviour, defaultBehaviour)}, disk ${differences(disk, goodDisk)}`,
    `  network ${differences(network, goodConditions)}`,
    `  clients' network ${differences(clientNetwork, goodConditions)}`,
    ...clients.map((client) => `  client ${JSON.stringify(client)}`),
    ...steps.map(({ fault, run_ms }) => `  ${JSON.stringify(fault)} and then ${run_ms} ms`),
  ]
}

function differences(given: object, usual: object): string {
  const before: Record<string, unknown> = { ...usual }
  const changed = Object.entries(given).filter(([name, value]) => value !== before[name])
  return changed.length === 0 ? "as usual" : JSON.stringify(Object.fromEntries(changed))
}
