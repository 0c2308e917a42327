import { needsItsData } from "../../core/model/data/servers.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { nodeName } from "../../core/model/node.ts"
import type { VolumeRecord } from "../../core/model/volume.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { Reader } from "../../core/store/reader.ts"
import { bindingOf } from "./binding.ts"
import { type Candidate, candidatesOf, compareAges, unseenNodes } from "./other-copies.ts"
import { ageOf, expectedCopy, hostOf } from "./records.ts"
import { acceptsNode, liveUsers } from "./users.ts"

/* What a user can do about a volume whose data is not at its home. */

/** Advice that names the `volume use` command for the newest copy, or for starting without data if there is no copy. */
export function useAdvice(reader: Reader, record: VolumeRecord): string {
  const { ID, Home } = record
  const [newest] = candidatesOf(reader, record)
  if (newest)
    return `choose a copy with 'drydock volume use ${shellWord(ID)} ${shellWord(nodeArgument(reader, newest.nodeId))}'`

  const ready = [...reader.all("nodes")].filter(({ Status }) => Status.State === "ready")
  const { owners } = bindingOf(reader, record)
  const suitable = ready.filter((node) => owners.every(({ service }) => acceptsNode(service, node)))
  const node =
    suitable.find((other) => other.ID === Home) ??
    suitable.find(({ Spec }) => Spec.Availability === "active") ??
    ready[0]
  return `start without data with 'drydock volume use --empty ${shellWord(ID)} ${shellWord(node ? nodeArgument(reader, node.ID) : "NODE")}'`
}

/**
 * How a command names a node: by its host name, or by its ID if that is ambiguous. A host that has joined again shares
 * its name with its former node.
 */
export function nodeArgument(reader: Reader, nodeId: string): string {
  const name = hostOf(reader, nodeId)
  const isAmbiguous = [...reader.all("nodes")].some((node) => node.ID !== nodeId && nodeName(node) === name)
  return isAmbiguous ? nodeId : name
}

export function unconfirmedHome(reader: Reader, record: VolumeRecord): string {
  const { ID, Doubt } = record
  const anyCopy = `choose a copy with 'drydock volume use ${shellWord(ID)} NODE'`
  if (Doubt === undefined) return `the managers were recovered, and are asking the nodes; wait for them, or ${anyCopy}`

  const orImport =
    candidatesOf(reader, record).length > 0 ? "" : `restore it with 'drydock volume import ${shellWord(ID)}', or `
  // All known copies are outdated, so the newest is probably on a node that has not answered.
  const advice =
    Doubt.Newest === undefined && Doubt.Silent.length > 0
      ? `start or remove the nodes that do not answer, or ${anyCopy}`
      : `${orImport}${useAdvice(reader, record)}`
  return `the managers were recovered, and cannot tell which copy is the newest: ${Doubt.Found}; ${advice}`
}

/** Advice for a volume without a home, which may have been created after the state that the managers have recovered. */
export function unseenAdvice(reader: Reader, record: VolumeRecord): string | undefined {
  const [first, ...others] = unseenNodes(reader)
  if (first === undefined) return undefined

  const nodes = `${nodeArgument(reader, first)}${others.length > 0 ? ` and ${others.length} more` : ""}`
  return `it may be on a node that has not answered since the recovery; start or remove ${nodes}, or ${useAdvice(reader, record)}`
}

/** Advice for a home that was removed, or has lost the data. */
export function missingAdvice(reader: Reader, record: VolumeRecord): string {
  const [newest] = candidatesOf(reader, record)
  return `${describeReplacement(record)}${describeCopy(reader, record, newest)}; ${useAdvice(reader, record)}${newest ? orEmpty : ""}`
}

export const orEmpty = ", or add --empty to start without data"

/** Advice for a service that mounts another service's volume, and whose constraints exclude the volume's home. */
export const excludedHomeAdvice = ({ ID }: VolumeRecord): string =>
  `change them, or run 'drydock volume move ${shellWord(ID)} NODE'. If the service is to have its own copy, give it the label ${volumeLabel}=per-node`

/**
 * Advice for a home that is down. Such a node usually comes back, and choosing an older copy would lose writes. So the
 * advice names that command only if the protection is implied, and says when to use it.
 */
export function downAdvice(reader: Reader, record: VolumeRecord): string {
  const [newest] = candidatesOf(reader, record)
  const copy = describeCopy(reader, record, newest)
  if (newest && isLatest(record, newest)) return `${copy}; ${useAdvice(reader, record)}`
  return bindingOf(reader, record).isImplied
    ? `${copy}; if that node is lost for good, ${useAdvice(reader, record)}${newest ? ", which loses later writes" : ""}`
    : copy
}

/**
 * Advice to fail over with `per-node`. It is given only if the protection is implied, because a user who has set a
 * label has chosen to wait. It is never given for a database, which would start empty.
 */
export function optOutAdvice(reader: Reader, record: VolumeRecord): string {
  return bindingOf(reader, record).isImplied && !hasDatabase(reader, record) ? `; ${failoverAdvice}` : ""
}

/** Whether a database that needs its data mounts the volume. */
export const hasDatabase = (reader: Reader, record: VolumeRecord): boolean =>
  liveUsers(reader, record).some(({ service }) => needsItsData(service.Spec))

const failoverAdvice = `for a cache or a proxy's certificates, give the service the label ${volumeLabel}=per-node, and it starts empty elsewhere`

function describeReplacement({ Replaced, Older }: VolumeRecord): string {
  if (!Replaced) return ""
  if (Older) return "; the copy there is older than the one last used, so check that the right disk is mounted"
  return "; the volume of that name there was created later"
}

export function isLatest(record: VolumeRecord, { age, copy }: Candidate): boolean {
  const expected = ageOf(expectedCopy(record)?.mark)
  return copy !== undefined && expected !== undefined && compareAges(age, expected) >= 0
}

function describeCopy(reader: Reader, record: VolumeRecord, candidate: Candidate | undefined): string {
  if (candidate?.copy === undefined) return ""
  const { Node, Kind, AsOf } = candidate.copy
  if (isLatest(record, candidate)) return `; ${hostOf(reader, Node)} has the latest known copy`
  return Kind === "foreign" ? "" : `; ${Kind} copy on ${hostOf(reader, Node)} as of ${AsOf.replace(/\.\d+Z$/, "Z")}`
}

/** How to give each replica of a database its own volume. */
export const replicaSetAdvice =
  "set max_replicas_per_node: 1, or put {{.Task.Slot}} into the volume's name. Each new volume starts empty"

/** How to give each replica of a database its own host folder or unnamed volume. */
export const oneEachAdvice = "for a replica set, set max_replicas_per_node: 1. Each new server starts empty"
