import { shownLine } from "../../../core/shown-text.ts"
import type { Cluster } from "../../cluster/cluster.ts"
import { Convergence } from "../../cluster/convergence/convergence.ts"
import { reportOf } from "../../cluster/convergence/report.ts"
import { describePath } from "../../ports/path.ts"
import { describeDisturbance } from "../../world/describe-input.ts"
import type { World } from "../../world/world.ts"
import { offset } from "./target.ts"

const listed_max = 8

/** The events of every end of faults, also if the network had none. The steps show the end if it has changed anything. */
const ofEveryEnd = [describeDisturbance({ type: "heal" }), describeDisturbance({ type: "conditions" })]

/** How long ago a request may have failed and still be explained. The states of its tasks are those of the present. */
const recent_ms = 15_000

/**
 * The part of a failure's message that says who has failed the last request, and what is wrong with the services, as `converge` does. A run ends at its
 * failure, so the cluster is still at that moment.
 */
export function describeServices({ world, journal }: Cluster, said: string): ReadonlyArray<string> {
  const report = reportOf(world, [...new Convergence(world).problems()])
  const wrong = report.slice(0, listed_max)
  if (report.length > listed_max) wrong.push(`and ${report.length - listed_max} more`)
  const events = journal.events
    .filter(({ text }) => !ofEveryEnd.includes(text))
    .slice(-listed_max)
    .map(({ at, text }) => `${offset(at - world.start)} ${shownLine(text)}`)

  return [
    ...lastFailedRequest(world, said),
    ...section("what is wrong at that moment", wrong),
    ...section("last events", events),
  ]
}

/** The section on the last failed request, unless the failure has `said` that already, as a FetchError does. */
function lastFailedRequest(world: World, said: string): ReadonlyArray<string> {
  const failure = world.clients.lastFailure
  if (failure === undefined || world.now - failure.endedAt > recent_ms) return []
  const { at, port } = failure.attempt
  const heading = `the last request that failed, at ${offset(at - world.start)} to port ${port} (${failure.cause})`
  const path = describePath(world, failure)
  return said.includes(path[0] ?? "") ? [] : section(heading, path)
}

const section = (heading: string, entries: ReadonlyArray<string>): ReadonlyArray<string> =>
  entries.length > 0 ? ["", `${heading}:`, ...entries.map((text) => text.replace(/^/gm, "  "))] : []
