import * as Result from "effect/Result"
import type { Reader } from "../../../core/store/reader.ts"
import type { Work } from "../../../core/work.ts"
import { diffSpecs } from "../../../scheduler/spec-diff.ts"
import type { ShownStep } from "../../protocol/release.ts"
import { specWork } from "./plan-services.ts"
import { releasesOf } from "./records.ts"
import { release } from "./release.ts"

/** Answers a request for a release. A preview also says which manual changes it would overwrite. */
export function* releaseOrPreview(...[context, request]: Parameters<typeof release>): ReturnType<typeof release> {
  const answer = yield* release(context, request)
  if (request.preview === undefined || Result.isFailure(answer)) return answer
  const stack = request.op === "stack.deploy" ? request.stack.Name : request.name
  return Result.succeed({ ...answer.success, Steps: yield* markManualChanges(context.tx, stack, answer.success.Steps) })
}

/** Adds to each update what other commands have changed since a release last set that service. */
function* markManualChanges(
  reader: Reader,
  stack: string,
  steps: ReadonlyArray<ShownStep>,
): Work<ReadonlyArray<ShownStep>> {
  // An automatic rollback keeps manual changes, so neither it nor what it has undone counts.
  const all = releasesOf(reader, stack)
  const isUndone = (number: number): boolean =>
    all.some(({ Release }) => Release.Undoes && number > (Release.Restores ?? 0) && number <= Release.Number)
  const records = all.filter(({ Release }) => Release.Action !== "found" && !isUndone(Release.Number))

  const marked: Array<ShownStep> = []
  for (const step of steps) {
    yield specWork
    const service = step.Changes?.length ? reader.get("services", step.ID ?? "") : undefined
    // A deploy also records the services that it leaves alone, with their manual changes. A rollback sets them all.
    const setter = records.findLast(
      ({ Release }) => Release.Action === "rollback" || [...Release.Created, ...Release.Updated].includes(step.Name),
    )
    const released = (setter ?? records[0])?.Services.find(({ Name }) => Name === step.Name)
    if (!service || !released || service.Deploy?.Failed) {
      marked.push(step)
      continue
    }

    const changes = diffSpecs(released, service.Spec, (id) => reader.get("networks", id)?.Spec.Name ?? id)
    marked.push({ ...step, Manual: changes.map(({ path }) => path) })
  }
  return marked
}
