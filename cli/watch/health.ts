import { shownLine } from "../../core/shown-text.ts"
import type { Problem } from "../../nodes/protocol/problem.ts"
import type { Quorum } from "../../nodes/protocol/quorum.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import type { NodeRow } from "./node-rows.ts"
import { failingCheckState, withoutDataState } from "./service-condition.ts"
import type { ServiceRow } from "./services.ts"
import { counted, type Level } from "./words.ts"

/** The line that sums up a cluster's health. The screen and the dashboard both start with it. */
export interface ClusterHealth {
  readonly level: Level
  readonly text: string
}

/** Sums up a cluster's health. The worst problems come first, because a narrow screen cuts the line off. */
export function clusterHealth(
  status: ClusterStatus,
  quorum: Quorum,
  nodes: ReadonlyArray<NodeRow>,
  services: ReadonlyArray<ServiceRow>,
  problems: ReadonlyArray<Problem>,
): ClusterHealth {
  const { simulation } = status
  const outside = simulation?.outside?.length ?? 0
  if (nodes.length === 0 && quorum.managers === 0 && outside > 0) {
    return { level: "warn", text: `${counted(outside, "machine")}, no swarm yet` }
  }
  // Without a leader nobody updates the store, so what it says of services and workers may be out of date.
  if (quorum.problem !== undefined) return { level: "bad", text: quorum.problem }
  const degraded = services.flatMap(({ condition: { level, state } }) =>
    level === "bad" && state !== failingCheckState
      ? [state === withoutDataState || state === "down" ? state : "degraded"]
      : [],
  )
  const failures = [
    ...tally(
      degraded.toSorted((a, b) => Number(b === "down") - Number(a === "down")),
      "service",
      // Only the first count has the noun, so that 80 columns leave room for the clock.
    ).map((count, i) => (i === 0 ? count : count.replace(/ services? /, " "))),
    // Drained and paused nodes are no problem: somebody has asked for that.
    ...tally(
      nodes.filter(({ level }) => level === "bad").map(({ outage, state }) => outage ?? state),
      "node",
    ),
    ...uncounted(problems, services),
  ]
  const changing = services.filter(({ condition }) => condition.level === "warn")
  const changes = tally(
    changing.map(({ condition }) => condition.state),
    "service",
  )
  if (failures.length + changes.length === 0) {
    // A daemon that was shut down leaves its containers running, so its node does not count as down yet.
    const failure = problems.find(({ Level }) => Level === "failure")
    if (failure) return { level: "bad", text: shownLine(failure.Cause) }
    const unsteady = problems.find(({ Kind }) => Kind === "check")
    return unsteady ? { level: "warn", text: shownLine(unsteady.Cause) } : { level: "good", text: claimOf(services) }
  }
  // The problems decide the level: a service whose task waits for its predecessor's port is degraded, but nothing has
  // failed.
  const isFailing = problems.some(({ Level }) => Level === "failure")
  return { level: isFailing ? "bad" : "warn", text: [...failures, ...changes].join(", ") }
}

/**
 * The summary when nothing is wrong. Running processes do not prove that they serve requests. Only the user's own
 * checks do, each for its stack.
 */
function claimOf(services: ReadonlyArray<ServiceRow>): string {
  if (services.length === 0) return "no services"
  const checked = new Set(services.filter(({ isPassing }) => isPassing).map(({ stack }) => stack))
  const isProven = services.every(({ stack, isPassing }) => checked.has(stack) && isPassing !== false)
  return isProven ? "healthy" : "all tasks run"
}

/** The first problem that the counts of services and nodes do not show, and how many more there are. */
function uncounted(problems: ReadonlyArray<Problem>, services: ReadonlyArray<ServiceRow>): ReadonlyArray<string> {
  const bad = services.filter(({ condition }) => condition.level === "bad" && condition.state !== failingCheckState)
  const counts = new Set(bad.map(({ name }) => name))
  const [first, ...others] = problems.filter(({ Kind, Level, Subject, Services }) => {
    if (Subject.Kind === "node") return Kind !== "node"
    return Level === "failure" && !Services.some((name) => counts.has(name))
  })
  if (first === undefined) return []
  return [shownLine(first.Cause), ...(others.length > 0 ? [counted(others.length, "more problem")] : [])]
}

/** Counts equal states, as in "2 nodes down" or "1 node cut off". */
function tally(states: ReadonlyArray<string>, noun: string): ReadonlyArray<string> {
  const counts = new Map<string, number>()
  for (const state of states) counts.set(state, (counts.get(state) ?? 0) + 1)
  return Array.from(counts, ([state, count]) => `${counted(count, noun)} ${state}`)
}
