import type { Quorum } from "../../client/managers/quorum.ts"
import type { Node } from "../../core/model/node.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import { describeProblem, diskProblemOf, problemsOf } from "../../scheduler/condition/node-problems.ts"
import type { NodeRow } from "./node-rows.ts"
import { releaseRows } from "./releases.ts"
import { withoutDataState } from "./service-condition.ts"
import type { ServiceRow } from "./services.ts"
import { counted, type Level } from "./words.ts"

/** The one line that says how a cluster is. The screen and the dashboard both start with it. */
export interface ClusterHealth {
  readonly level: Level
  readonly text: string
}

/** The worst problems come first, because a narrow screen cuts the line off. */
export function clusterHealth(
  status: ClusterStatus,
  quorum: Quorum,
  nodes: ReadonlyArray<NodeRow>,
  services: ReadonlyArray<ServiceRow>,
): ClusterHealth {
  const { simulation, nodes: reporting } = status
  const outside = simulation?.outside?.length ?? 0
  if (nodes.length === 0 && quorum.managers === 0 && outside > 0) {
    return { level: "warn", text: `${counted(outside, "machine")}, no swarm yet` }
  }
  // Without a leader nobody updates the store, so what it says of services and workers may be out of date.
  if (quorum.problem !== undefined) return { level: "bad", text: quorum.problem }
  const degraded = services.flatMap(({ condition: { level, state } }) =>
    level === "bad" ? [state === withoutDataState || state === "down" ? state : "degraded"] : [],
  )
  const failures = [
    ...tally(degraded, "service"),
    // Drained and paused nodes are no problem: somebody has asked for that.
    ...tally(
      nodes.filter(({ level }) => level === "bad").map(({ outage, state }) => outage ?? state),
      "node",
    ),
    ...reporting.flatMap(diskProblemOf).map(shownLine),
    ...reportedProblems(reporting),
    ...failedReleases(status, services),
  ]
  const changing = services.filter(({ condition }) => condition.level === "warn")
  const changes = tally(
    changing.map(({ condition }) => condition.state),
    "service",
  )
  if (failures.length + changes.length === 0) return { level: "good", text: "healthy" }
  return { level: failures.length > 0 ? "bad" : "warn", text: [...failures, ...changes].join(", ") }
}

/** Those that no service shows: all of them run, but perhaps not in the same version. */
const failedReleases = (status: ClusterStatus, services: ReadonlyArray<ServiceRow>): ReadonlyArray<string> =>
  releaseRows(status)
    .filter(({ isLatest, Failed }) => isLatest && Failed)
    // Whether late crashes are over is for the condition of their service to say.
    .filter(
      ({ Outcome }) =>
        Outcome?.State !== "failed later" || Outcome.Failures?.some(({ Verdict }) => Verdict === "rolled back"),
    )
    .filter(({ Stack }) => !services.some(({ stack, condition }) => stack === Stack && condition.level === "bad"))
    .map((release) => shownLine(`release ${release.Number} of ${release.Stack} failed`))

/** "2 nodes down", "1 node cut off". */
function tally(states: ReadonlyArray<string>, noun: string): ReadonlyArray<string> {
  const counts = new Map<string, number>()
  for (const state of states) counts.set(state, (counts.get(state) ?? 0) + 1)
  return Array.from(counts, ([state, count]) => `${counted(count, noun)} ${state}`)
}

/** The first thing that a node reports to be broken, and how many more there are. */
function reportedProblems(nodes: ReadonlyArray<Node>): ReadonlyArray<string> {
  const byId = new Map(nodes.map((node) => [node.ID, node]))
  const find = (id: string): Node | undefined => byId.get(id)
  const all = nodes.flatMap((node) => problemsOf(node, find).map((one) => shownLine(describeProblem(node, one, find))))
  return all.length > 1 ? [...all.slice(0, 1), counted(all.length - 1, "more network problem")] : all
}
