import { modeOf } from "../../core/model/defaults.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import { hasShareLabel } from "../../core/model/volume-labels.ts"
import type { Sharing } from "../../core/model/volume-orders.ts"
import type { Reader } from "../../core/store/reader.ts"
import { isEqualSpec } from "../spec-equality.ts"
import { type LiveUser, liveUsers } from "./binding.ts"
import { repository } from "./second-writers.ts"

/** Who may write to a protected volume together. Its home enforces this before each start. */
export function sharingOf(reader: Reader, record: VolumeRecord): Sharing {
  const writers = liveUsers(reader, record).filter(({ claim }) => !claim.mount.ReadOnly)
  const open = writers.filter(({ service }) => hasShareLabel(service.Spec.Labels))
  const servers = writers.filter((writer) => !open.includes(writer) && modeOf(writer.service.Spec) === "replicated")

  const rivals = servers.flatMap((later, index) =>
    servers
      .slice(0, later.user.IsLater ? index : 0)
      .filter((earlier) => isRenamed(reader, earlier, later))
      .map((earlier) => [earlier.user.Service, later.user.Service] as const),
  )
  return { rivals, open: open.map(({ user }) => user.Service), ...(record.Sharers && { containers: record.Sharers }) }
}

/** Whether two services look like one under two names, as after a service or its stack was renamed. */
function isRenamed(reader: Reader, earlier: LiveUser, later: LiveUser): boolean {
  const [a, b] = [earlier.service.Spec, later.service.Spec]
  const isSameImage = repository(a) === repository(b)
  const isSameTarget = earlier.claim.mount.Target === later.claim.mount.Target
  const stack = stackNameOf(a)
  // The name of an image that a project builds changes with the project's.
  if (stack !== stackNameOf(b)) return isSameTarget && (isSameImage || nameInStack(a) === nameInStack(b))

  // Whoever creates two services by hand, or has both in one file, has named the volume twice.
  if (stack === undefined || areReleasedTogether(reader, stack, [a.Name, b.Name])) return false
  // `docker stack deploy` does not say what its file has.
  return isSameImage && isSameTarget && isEqualSpec(invocation(a), invocation(b))
}

function nameInStack(spec: ServiceSpec): string {
  const stack = stackNameOf(spec)
  return stack === undefined ? spec.Name : spec.Name.slice(stack.length + 1)
}

function invocation({ TaskTemplate }: ServiceSpec): object {
  const { Command, Args, Env } = TaskTemplate.ContainerSpec ?? {}
  return { Command, Args, Env }
}

const areReleasedTogether = (reader: Reader, stack: string, names: ReadonlyArray<string>): boolean =>
  reader
    .find("releases", "stack", stack)
    .some(({ Services }) => names.every((name) => Services.some(({ Name }) => Name === name)))
