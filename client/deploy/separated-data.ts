// Refusals for services that need one node, and that their data or their constraints keep apart.

import { modeOf, replicasOf } from "../../core/model/defaults.ts"
import { sharedPathOf } from "../../core/model/kept-volumes.ts"
import { imageVolume, mountsOf, useOf, usesOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { groupsAmong } from "../../core/model/together.ts"
import { labelledPolicy, volumeLabel } from "../../core/model/volume-labels.ts"
import { constraintsOf, nodeMatches } from "../../scheduler/placement/constraint.ts"
import type { ShownVolume } from "../../scheduler/volumes/view.ts"
import type { Node } from "../types.ts"

type Specs = ReadonlyArray<ServiceSpec>
type Volumes = ReadonlyArray<ShownVolume>

const nodesFor = (specs: Specs, nodes: ReadonlyArray<Node>): ReadonlyArray<Node> =>
  nodes.filter((node) => specs.every(({ TaskTemplate }) => nodeMatches(constraintsOf(TaskTemplate), node)))

const namesOf = (specs: Specs): string => specs.map(({ Name }) => Name).join(", ")

/** The update would stop one of these services, and neither its new task nor that of a rollback could start. */
export const separatedWriters = (specs: Specs, nodes: ReadonlyArray<Node>, volumes: Volumes): ReadonlyArray<string> =>
  volumes.flatMap(({ Name, Origin }) => {
    if (Origin?.Kind !== "path") return []
    const users = specs.filter((Spec) =>
      usesOf(Spec).some(
        ({ kind, volume, policy }) => kind === "path" && volume === Origin.Path && policy !== "per-node",
      ),
    )
    if (users.length < 2 || nodesFor(users, nodes).length > 0) return []
    const advice = `For a copy on each node, set ${volumeLabel}.PATH=per-node in deploy.labels`
    return `${namesOf(users)} share the written files in volume ${Name}, but no node meets all their constraints. ${advice}`
  })

/** The managers would run one replica, and keep the others waiting until the deploy times out. */
export const surplusWriters = (specs: Specs, volumes: Volumes): ReadonlyArray<string> =>
  volumes.flatMap(({ Name, Policy, Home, SingleWriters = [] }) =>
    specs.flatMap((spec) => {
      const { Target } = mountsOf(spec).find(({ Source, ReadOnly }) => Source === Name && !ReadOnly) ?? {}
      if (!Target || !Home || Policy === "per-node" || modeOf(spec) !== "replicated" || replicasOf(spec) < 2) return []
      const label = labelledPolicy(spec.Labels, Target)
      if (label === "per-node" || (label === undefined && !SingleWriters.includes(spec.Name))) return []

      const advice = `add the constraint node.hostname==${Home}, and "${volumeLabel}.${Target}: per-node" to deploy.labels`
      return `only one replica of ${spec.Name} can run, because volume ${Name} on ${Home} is protected from a second writer. If its replicas can share the files, ${advice}`
    }),
  )

/** A move stops its services, so the user decides when it happens. */
export const separatedHomes = (specs: Specs, nodes: ReadonlyArray<Node>, volumes: Volumes): ReadonlyArray<string> =>
  groupsAmong(specs.map((Spec) => ({ Spec }))).flatMap((group) => {
    const members = group.map(({ Spec }) => Spec)
    const suitable = nodesFor(members, nodes).map(({ ID }) => ID)
    const own = volumes.filter((volume) => volume.Home && members.some((spec) => staysWith(spec, volume)))
    const target =
      own.find(({ Policy }) => Policy === "stay") ?? own.findLast(({ HomeID = "" }) => suitable.includes(HomeID))
    const apart = own.find(({ Policy, HomeID }) => Policy === "follow" && HomeID !== target?.HomeID)
    if (target === undefined || apart === undefined) return []
    const command = `drydock volume move ${apart.Name} ${target.Home}`
    return `${namesOf(members)} must run on one node, but have data on ${apart.Home} and ${target.Home}. First run '${command}'`
  })

function staysWith(Spec: ServiceSpec, { Name, Origin, Policy, Services }: ShownVolume): boolean {
  if (Policy === "per-node" || !Services.includes(Spec.Name)) return false
  const mount =
    Origin?.Kind === "anonymous"
      ? imageVolume(Origin.Target)
      : mountsOf(Spec).find((mount) => (mount.Source ?? sharedPathOf(mount)) === (Origin?.Path ?? Name))
  return mount !== undefined && useOf(mount, Spec).policy !== "per-node"
}
