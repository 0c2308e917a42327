import type { ServiceSpec } from "../../../core/model/service.ts"
import type { ReleaseRecord } from "../../../core/model/stack.ts"
import type { Work } from "../../../core/work.ts"
import { diffSpecs } from "../../../scheduler/spec-diff.ts"
import type { ShownStep } from "../../protocol/release.ts"
import { specWork } from "./plan-services.ts"

/**
 * What the automatic rollback of a release has changed, including the services that had already rolled back by
 * themselves.
 */
export function* undoneSteps(records: ReadonlyArray<ReleaseRecord>, number: number): Work<ReadonlyArray<ShownStep>> {
  const rollback = records.find(({ Release }) => Release.Undoes === number)
  if (rollback === undefined) return []
  const { Created, Removed, Restores } = rollback.Release
  const specIn = (release: number | undefined, name: string): ServiceSpec | undefined =>
    records.find(({ Release }) => Release.Number === release)?.Services.find(({ Name }) => Name === name)

  const steps = Removed.map((Name): ShownStep => ({ Kind: "service", Action: "remove", Name }))
  for (const spec of rollback.Services) {
    yield specWork
    const { Name } = spec
    // Manual changes are kept, and are not the rollback's work.
    const manual = diffSpecs(specIn(Restores, Name) ?? spec, spec, String).map(({ path }) => path)
    const Changes = diffSpecs(specIn(number, Name) ?? spec, spec, String).filter(({ path }) => !manual.includes(path))
    if (Created.includes(Name)) steps.push({ Kind: "service", Action: "create", Name })
    else if (Changes.length > 0) steps.push({ Kind: "service", Action: "update", Name, Changes })
  }
  return steps
}
