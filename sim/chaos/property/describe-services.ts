import { shownLine } from "../../../core/shown-text.ts"
import type { Cluster } from "../../cluster/cluster.ts"
import { Convergence } from "../../cluster/convergence/convergence.ts"
import { reportOf } from "../../cluster/convergence/report.ts"
import { offset } from "./target.ts"

const listed_max = 8

/**
 * The part of a failure's message that says what is wrong with the services, as `converge` does. A run ends at its
 * failure, so the cluster is still at that moment.
 */
export function describeServices({ world, journal }: Cluster): ReadonlyArray<string> {
  const report = reportOf(world, [...new Convergence(world).problems()])
  const wrong = report.length > 0 ? report.slice(0, listed_max) : ["nothing: every service has its tasks"]
  if (report.length > listed_max) wrong.push(`and ${report.length - listed_max} more`)
  const events = journal.events
    .slice(-listed_max)
    .map(({ at, text }) => `${offset(at - world.start)} ${shownLine(text)}`)

  const indented = (text: string): string => text.replace(/^/gm, "  ")
  return ["", "what is wrong at that moment:", ...wrong.map(indented), "", "last events:", ...events.map(indented)]
}
