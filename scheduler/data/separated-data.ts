// Finds services that cannot run as their specs say, because of where their data is or because of their constraints.

import { needsItsData, serverOfService } from "../../core/model/data/servers.ts"
import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { imageVolume, useOf, usesOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { groupsAmong } from "../../core/model/together.ts"
import { shellWord } from "../../core/shell-word.ts"
import { constraintsOf, nodeMatches } from "../placement/constraint.ts"
import { replicaSetAdvice } from "../volumes/advice.ts"
import type { ShownVolume } from "../volumes/view.ts"
import type { DataConflict } from "./finding.ts"
import type { DataFacts } from "./known-data.ts"

type Specs = ReadonlyArray<ServiceSpec>

const nodesFor = (specs: Specs, nodes: DataFacts["nodes"]): DataFacts["nodes"] =>
  nodes.filter((node) => specs.every(({ TaskTemplate }) => nodeMatches(constraintsOf(TaskTemplate), node)))

const namesOf = (specs: Specs): ReadonlyArray<string> => specs.map(({ Name }) => Name)

/**
 * Finds services that share written files, but whose constraints no node meets together. The update would stop one of
 * them, and neither its new task nor that of a rollback could start.
 */
export const separatedWriters = (specs: Specs, { nodes, volumes }: DataFacts): ReadonlyArray<DataConflict> =>
  volumes.flatMap(({ Name, Origin }) => {
    if (Origin?.Kind !== "path") return []
    const users = specs.filter((spec) =>
      usesOf(spec).some(
        ({ kind, volume, policy }) => kind === "path" && volume === Origin.Path && policy !== "per-node",
      ),
    )
    if (users.length < 2 || nodesFor(users, nodes).length > 0) return []

    const Services = namesOf(users)
    const advice = `For a copy on each node, set ${volumeLabel}.PATH=per-node in deploy.labels`
    const Message = `${Services.join(", ")} share the written files in volume ${Name}, but no node meets all their constraints. ${advice}`
    return { Kind: "apart", Services, Volume: Name, Message }
  })

/**
 * Finds services with several replicas on a volume that allows one writer. The managers would run one replica, and keep
 * the others waiting until the deploy times out.
 */
export const surplusWriters = (specs: Specs, { volumes }: DataFacts): ReadonlyArray<DataConflict> =>
  specs
    .filter((spec) => modeOf(spec) === "replicated" && replicasOf(spec) > 1)
    .flatMap((spec) =>
      volumes.flatMap(({ Name, HostFolder, Policy, IsImplied, Home, SingleWriters = [] }) => {
        const use = usesOf(spec).find(({ mount, isWritable }) => mount.Source === Name && isWritable)
        if (!use || !Home || Policy === "per-node" || use.policy === "per-node") return []
        if (use.policy === undefined && !SingleWriters.includes(spec.Name)) return []
        if (IsImplied && (spec.TaskTemplate.Placement?.MaxReplicas === 1 || serverOfService(spec)?.hasShareLabel))
          return []

        // A host folder needs no label, because a service with this constraint gets no anchor for it.
        const label = HostFolder ? "" : `, and "${volumeLabel}.${use.target}: per-node" to deploy.labels`
        // A database's replicas can never share their files, and `per-node` would let it start empty.
        const ifChosen = needsItsData(spec)
          ? "Set deploy.replicas to 1"
          : `If its replicas can share the files, add the constraint node.hostname==${Home}${label}`
        const advice = IsImplied ? `For a replica set, ${replicaSetAdvice}` : ifChosen
        const Message = `only one replica of ${spec.Name} can run, because ${HostFolder ?? `volume ${Name}`} on ${Home} is protected from a second writer. ${advice}`
        return { Kind: "second writer", Services: [spec.Name], Volume: Name, Message }
      }),
    )

/** Finds groups whose volumes have different homes. A move stops its services, so the user decides when it happens. */
export const separatedHomes = (specs: Specs, { nodes, volumes }: DataFacts): ReadonlyArray<DataConflict> =>
  groupsAmong(specs.map((Spec) => ({ Spec }))).flatMap((group) => {
    const members = group.map(({ Spec }) => Spec)
    const suitable = nodesFor(members, nodes).map(({ ID }) => ID)
    const own = volumes.filter((volume) => volume.Home && members.some((spec) => staysWith(spec, volume)))
    const target =
      own.find(({ Policy }) => Policy === "stay") ?? own.findLast(({ HomeID = "" }) => suitable.includes(HomeID))
    const apart = own.find(({ Policy, HomeID }) => Policy === "follow" && HomeID !== target?.HomeID)
    if (target === undefined || apart === undefined) return []

    const Services = namesOf(members)
    const command = `drydock volume move ${shellWord(apart.Name)} ${shellWord(target.Home ?? "NODE")}`
    const Message = `${Services.join(", ")} must run on one node, but have data on ${apart.Home} and ${target.Home}. First run '${command}'`
    return { Kind: "apart", Services, Volume: apart.Name, Message }
  })

function staysWith(spec: ServiceSpec, { Name, Origin, Policy, Services }: ShownVolume): boolean {
  if (Policy === "per-node" || !Services.includes(spec.Name)) return false
  const use =
    Origin?.Kind === "anonymous"
      ? useOf(imageVolume(Origin.Target), spec)
      : usesOf(spec).find(({ volume }) => volume === (Origin?.Path ?? Name))
  return use !== undefined && use.policy !== "per-node"
}
