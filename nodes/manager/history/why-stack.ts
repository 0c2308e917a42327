import { naturalCompare } from "../../../core/go/natural-order.ts"
import type { Instant } from "../../../core/instant.ts"
import { describeCopy } from "../../../core/model/data/rollback-copy.ts"
import { hasFailed } from "../../../core/model/worked.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { Work } from "../../../core/work.ts"
import { outlooks } from "../../../scheduler/condition/condition.ts"
import type { Statement, WhyStatement } from "../../protocol/history.ts"
import type { Problem } from "../../protocol/problem.ts"
import { releasesOf } from "../stacks/records.ts"
import { problemStatements } from "./why-problems.ts"
import { decisionsOf, summaryOf, whyService } from "./why-service.ts"
import { main } from "./why-task.ts"

/**
 * Explains a stack: its last release and problems, its unhealthy services in full, and a summary of the others. Empty
 * if there is no such stack.
 */
export function* whyStack(
  reader: Reader,
  stack: string,
  now: Instant,
  problems: ReadonlyArray<Problem>,
): Work<ReadonlyArray<WhyStatement>> {
  const services = reader.find("services", "stack", stack).toSorted((a, b) => naturalCompare(a.Spec.Name, b.Spec.Name))
  if (services.length === 0) return []
  const well: Array<ReadonlyArray<WhyStatement>> = []
  const unwell: Array<ReadonlyArray<WhyStatement>> = []
  for (const service of services) {
    const summary = yield* summaryOf(reader, service, now)
    const state = summary[0]?.State
    if (state && outlooks[state] === "well") well.push([...summary, ...decisionsOf(reader, service)])
    else unwell.push(yield* whyService(reader, service, now, []))
  }
  const What = `stack ${stack} has ${well.length} of ${services.length} services running or complete`
  const head = main({ What, Level: unwell.length > 0 ? "warning" : "info" })

  const names = new Set(services.map(({ Spec }) => Spec.Name))
  const own = problems.filter(
    ({ Subject, Services }) =>
      (Subject.Kind === "stack" && Subject.Name === stack) || Services.some((name) => names.has(name)),
  )
  return [head, ...lastRelease(reader, stack).map(main), ...problemStatements(own), ...unwell.flat(), ...well.flat()]
}

function lastRelease(reader: Reader, stack: string): ReadonlyArray<Statement> {
  const last = releasesOf(reader, stack).at(-1)
  if (last === undefined) return []
  const { Restores, By, Outcome } = last.Release
  const What = `release ${last.Release.Number} ${Restores === undefined ? "was deployed" : `restored release ${Restores}`}`
  const deployed: Statement = { What, At: last.CreatedAt, ...(By && { By }), Level: "info" }
  const copies = (last.Release.Copies ?? []).map((copy): Statement => ({ What: describeCopy(copy), Level: "info" }))
  if (!Outcome || !hasFailed({ Outcome })) return [deployed, ...copies]

  const undo = Outcome.Undo?.State === "refused" ? `. It was not undone: ${Outcome.Undo.Reason}` : ""
  return [deployed, ...copies, { What: `it has ${Outcome.State}: ${Outcome.Reason}${undo}`, Level: "warning" }]
}
