import { fromRfc3339, seconds } from "../../core/instant.ts"
import { modeOf } from "../../core/model/defaults.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isShipped } from "../../core/model/shipped-image.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import { hasShareLabel } from "../../core/model/volume-labels.ts"
import type { Sharing } from "../../core/model/volume-orders.ts"
import type { Reader } from "../../core/store/reader.ts"
import { isEqualSpec } from "../spec-equality.ts"
import { isSpread, type LiveUser, liveUsers } from "../volumes/binding.ts"
import { repository } from "./second-writers.ts"

/** `docker stack deploy` does not say what its file has, but creates its services within this time. */
const oneDeploy_ms = seconds(30)

/** Who may write to a protected volume together. Its home enforces this before each start. */
export function sharingOf(reader: Reader, record: VolumeRecord): Sharing {
  const writers = liveUsers(reader, record).filter(({ claim }) => !claim.mount.ReadOnly)
  const open = writers.filter(({ service }) => sharesOnPurpose(service.Spec))
  const others = writers.filter((writer) => !open.includes(writer))

  const rivals = others.flatMap((later, index) =>
    others
      .slice(0, later.user.IsLater ? index : 0)
      .filter((earlier) => areRivals(reader, earlier, later))
      .map((earlier) => [earlier.user.Service, later.user.Service] as const),
  )
  return { rivals, open: open.map(({ user }) => user.Service), ...(record.Sharers && { containers: record.Sharers }) }
}

const sharesOnPurpose = ({ Labels, TaskTemplate }: ServiceSpec): boolean =>
  hasShareLabel(Labels) || hasShareLabel(TaskTemplate.ContainerSpec?.Labels)

/** Whether two services look like one program under two names, as after a service or its stack was renamed. */
function areRivals(reader: Reader, earlier: LiveUser, later: LiveUser): boolean {
  if (earlier.claim.mount.Target !== later.claim.mount.Target) return false
  const [a, b] = [earlier.service.Spec, later.service.Spec]
  const isSameImage = repository(a) === repository(b)
  const servers = [earlier, later].filter(({ service }) => !modeOf(service.Spec).endsWith("job"))
  const stack = stackNameOf(a)
  const areReplicated = [a, b].every((spec) => modeOf(spec) === "replicated")
  // The name of an image that a project builds changes with the project's.
  if (areReplicated && stack !== stackNameOf(b)) return isSameImage || nameInStack(a) === nameInStack(b)

  // A shipped image is named after its service, so another name proves nothing.
  const hasShipped = [a, b].some((spec) => isShipped(repository(spec) ?? ""))
  const mayBeSameImage = isSameImage || (hasShipped && stack === stackNameOf(b))
  if (servers.length === 0 || !mayBeSameImage || !isEqualSpec(commandOf(a), commandOf(b))) return false
  // A program whose replicas share the folder expects other writers.
  if (servers.some((server) => modeOf(server.service.Spec) === "replicated" && isSpread(server))) return false
  if (stack !== undefined && areReleasedTogether(reader, stack, [a.Name, b.Name])) return false
  if (isEqualSpec(variablesOf(a), variablesOf(b))) return true

  // A variable may choose another role, such as a worker's, or may have changed along with the name.
  const apart_ms = Math.abs(fromRfc3339(later.service.CreatedAt) - fromRfc3339(earlier.service.CreatedAt))
  return servers.length === 2 && apart_ms > oneDeploy_ms
}

function nameInStack(spec: ServiceSpec): string {
  const stack = stackNameOf(spec)
  return stack === undefined ? spec.Name : spec.Name.slice(stack.length + 1)
}

function commandOf({ TaskTemplate }: ServiceSpec): ReadonlyArray<string> {
  const { Command, Args } = TaskTemplate.ContainerSpec ?? {}
  return [...(Command ?? []), ...(Args ?? [])]
}

const variablesOf = ({ TaskTemplate }: ServiceSpec): ReadonlyArray<string> =>
  (TaskTemplate.ContainerSpec?.Env ?? []).toSorted()

const areReleasedTogether = (reader: Reader, stack: string, names: ReadonlyArray<string>): boolean =>
  reader
    .find("releases", "stack", stack)
    .some(({ Services }) => names.every((name) => Services.some(({ Name }) => Name === name)))
