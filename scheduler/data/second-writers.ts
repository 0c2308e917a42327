import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { type Claim, claimsOfSpec } from "../volumes/claims.ts"

/** A new service would write to a volume beside one that is not part of the same deploy. */
export interface SecondWriter {
  readonly services: readonly [added: string, earlier: string]
  readonly volume: string
  /** Both have the same image or mount point, so the new one is probably the old one under another name. */
  readonly isRenamed: boolean
  readonly message: string
}

const writtenClaims = (spec: ServiceSpec): ReadonlyArray<Claim> =>
  modeOf(spec) === "replicated" && replicasOf(spec) > 0 ? claimsOfSpec(spec).filter(({ mount }) => !mount.ReadOnly) : []

export const repository = ({ TaskTemplate }: ServiceSpec): string | undefined =>
  TaskTemplate.ContainerSpec?.Image?.replace(/(:[^/@]+)?(@.*)?$/, "")

/** `wanted`: the services of a deploy. `present`: those that exist, and that it does not remove. */
export function secondWriters(
  wanted: ReadonlyArray<ServiceSpec>,
  present: ReadonlyArray<ServiceSpec>,
): ReadonlyArray<SecondWriter> {
  const leftOver = present.filter(({ Name }) => !wanted.some((spec) => spec.Name === Name))
  const earlier = leftOver.flatMap((spec) => writtenClaims(spec).map((claim) => ({ spec, claim })))
  return wanted.flatMap((spec) => {
    const before = present.filter(({ Name }) => Name === spec.Name).flatMap(writtenClaims)
    const added = writtenClaims(spec).filter(({ name }) => !before.some((claim) => claim.name === name))
    return added.flatMap(({ name, mount }) =>
      earlier
        .filter(({ claim }) => claim.name === name)
        .map((other) => ({
          services: [spec.Name, other.spec.Name] as const,
          volume: name,
          isRenamed: other.claim.mount.Target === mount.Target || repository(other.spec) === repository(spec),
          message: `${spec.Name} and ${other.spec.Name} would both write to volume ${name}`,
        })),
    )
  })
}
