import { answersIn } from "../../../core/model/data/path-details.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { ReleaseRecord } from "../../../core/model/stack.ts"

/**
 * The answers to `--path` with which each service was last deployed. They come from the releases, because a rollback
 * takes them out of a service's labels.
 */
export function pathAnswersOf(records: ReadonlyArray<ReleaseRecord>): Readonly<Record<string, string>> {
  let specs: ReadonlyArray<ServiceSpec> = []
  for (const { Release, Services, Trial } of records) {
    if (Release.Action !== "deploy") continue
    const isSkipped = ({ Name }: ServiceSpec): boolean => Trial.Skipped?.includes(Name) ?? false
    specs = [...specs.filter(isSkipped), ...Services.filter((spec) => !isSkipped(spec))]
  }
  return Object.fromEntries(specs.flatMap(answersIn))
}
