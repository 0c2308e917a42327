// The deploy's warning about a writer that cannot run at a volume's home, with the steps that give it a volume of its own.

import { isKnownDatabase } from "../../core/model/data/databases.ts"
import { serverOfService } from "../../core/model/data/servers.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { useOf } from "../../core/model/mounts.ts"
import type { Service } from "../../core/model/service.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { Reader } from "../../core/store/reader.ts"
import { nodeArgument } from "../volumes/advice.ts"
import { bindingOf } from "../volumes/binding.ts"
import { claimsOfService } from "../volumes/claims.ts"
import { isApart, isSingleWriter, type LiveUser, liveUsers } from "../volumes/users.ts"
import { nameInStack } from "./sharing.ts"

/** Warns of the writers that have or will get their own copy of one of the service's volumes, because of this service. */
export function ownCopyWarnings(reader: Reader, service: Service): ReadonlyArray<string> {
  const written = claimsOfService(reader, service, 1).filter(({ isWritable, isShared }) => isWritable && !isShared)
  return [...new Set(written.map(({ name }) => name))].flatMap((name) => {
    const record = withFutureUsers(reader, name, service)
    if (record.Users.length < 2) return []
    const { policy, bound, owners } = bindingOf(reader, record)
    if (policy === "per-node") return []

    // A database takes a new volume from the writers that the same deploy has created before it.
    const takesVolume = !record.Fixed && owners.length === 1 && owners[0]?.service.ID === service.ID
    return liveUsers(reader, record)
      .filter((one) => isSingleWriter(one) && one.claim.label !== "per-node")
      .filter((one) => (takesVolume || one.service.ID === service.ID) && !bound.some(({ user }) => user === one.user))
      .flatMap((writer) => [...stepsFor(reader, record, writer), ...perNodeOffer(reader, writer)])
  })
}

/** A volume's record with the services of this stack that mount it. A service is recorded only with its first task. */
function withFutureUsers(reader: Reader, name: string, service: Service): VolumeRecord {
  const record = reader.get("volumes", name) ?? { ID: name, Epoch: 0, Copies: [], Users: [], ...unstored(service) }
  const stack = stackNameOf(service.Spec)
  const others = stack === undefined || record.Fixed ? [] : reader.find("services", "stack", stack)
  const added = [...others.filter(({ ID }) => ID !== service.ID), service]
    .filter((one) => !record.Users.some(({ Service }) => Service === one.Spec.Name))
    .filter((one) => claimsOfService(reader, one, 1).some((claim) => claim.name === name))
  return { ...record, Users: [...record.Users, ...added.map(({ Spec }) => ({ Service: Spec.Name }))] }
}

const unstored = ({ Version, CreatedAt, UpdatedAt }: Service) => ({ Version, CreatedAt, UpdatedAt })

function stepsFor(reader: Reader, record: VolumeRecord, writer: LiveUser): ReadonlyArray<string> {
  const { Name } = writer.service.Spec
  const renamed = `${record.ID}-${nameInStack(writer.service.Spec)}`
  const { OwnCopy = "" } = writer.user
  if (!isApart(record, writer) || !reader.get("nodes", OwnCopy))
    return [
      `${Name} cannot run beside the owner of volume ${record.ID}, so it gets its own copy, which no drain moves`,
      `To let its data move, mount another volume instead before it writes, such as ${renamed}`,
    ]

  const node = nodeArgument(reader, OwnCopy)
  return [
    `${Name} has its own copy of volume ${record.ID} on ${node}, and waits while that node is drained or down`,
    `To let that data move, first run 'drydock service scale ${shellWord(Name)}=0'`,
    `Then run 'drydock volume export --node ${shellWord(node)} --output copy.tar ${shellWord(record.ID)}'`,
    `Then run 'drydock volume import --node ${shellWord(node)} --input copy.tar ${shellWord(renamed)}'`,
    `Then deploy ${Name} with the volume ${renamed} instead`,
  ]
}

/** Offers a failover without the data, unless the writer is a database. */
function perNodeOffer(reader: Reader, { service, claim }: LiveUser): ReadonlyArray<string> {
  if (isKnownDatabase(service.Spec) || serverOfService(service.Spec)) return []
  // The label without a path would end the protection of the service's other volumes too.
  const path = claimsOfService(reader, service, 1).length > 1 ? `.${useOf(claim.mount).target}` : ""
  return [
    `Or, if it may start empty on another node, give ${service.Spec.Name} the label ${volumeLabel}${path}=per-node`,
  ]
}
