// What a deploy asks or refuses when a project runs in place, or switches to or from that.

import type { StackSpecs } from "../../../compose/convert.ts"
import { isBlank } from "../../../core/model/data/folders.ts"
import { detailsLabel } from "../../../core/model/data/path-details.ts"
import { dataFoldersOf, pathKey } from "../../../core/model/data/project-files.ts"
import { constraintFor, describeCheckout, inPlaceLabel, isSameCheckout } from "../../../core/model/in-place.ts"
import { usesOf } from "../../../core/model/mounts.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { descope, scope } from "../../../core/model/stack.ts"
import { resolve } from "../../../core/platform/path.ts"
import { shellWord } from "../../../core/shell-word.ts"
import type { ShownFolder } from "../../../scheduler/folders/advice.ts"
import { databaseFoldersOf } from "../../../scheduler/folders/rules.ts"
import { constraintsOf, nodeMatches } from "../../../scheduler/placement/constraint.ts"
import * as api from "../../api/index.ts"
import { kindOf } from "../checkout.ts"
import type { Deployment } from "../deployment.ts"
import type { Deployer } from "../events.ts"
import { anchorOf } from "../host-folders.ts"
import type { Bind } from "../load.ts"
import { type PathError, type PathRefusal, undecided } from "../path-error.ts"
import { pathName, pathRefusal, treatments } from "../paths.ts"

type Facts = Pick<Deployment, "loaded" | "namespace" | "formerCheckout" | "volumes" | "nodes" | "deployed" | "flagged">

/**
 * One question for each path whose data would be left behind by a switch of the checkout. These questions need no
 * deployed spec, so they are also asked after `down`.
 */
export function switchQuestions(facts: Facts): ReadonlyArray<PathRefusal> {
  const { loaded, formerCheckout } = facts
  if (isSameCheckout(loaded.checkout, formerCheckout)) return []
  const own = loaded.binds.filter(({ isOfProject, inPlaceAs }) => isOfProject || inPlaceAs)
  const nameOf = ({ inPlaceAs, source }: Bind): string => inPlaceAs ?? pathName(loaded.directory, source)

  return [...new Set(own.map(nameOf))].flatMap((name) => {
    const binds = own.filter((bind) => nameOf(bind) === name)
    const question = questionAbout(
      name,
      binds.some(({ mount }) => !mount.read_only),
      facts,
    )
    return question ? pathRefusal(loaded, { name, binds }, question) : []
  })
}

function questionAbout(name: string, isWritable: boolean, facts: Facts): PathError | undefined {
  const { loaded, namespace, formerCheckout, volumes, deployed, flagged } = facts
  const dataFolder = scope(namespace, pathKey(name))
  const record = volumes.find(
    ({ Name, Origin, IsNew }) => !IsNew && (Origin?.Kind === "path" ? Origin.Path : Name) === dataFolder,
  )
  const volume = record?.Name ?? deployed.flatMap(dataFoldersOf).find((other) => other === dataFolder)

  if (formerCheckout === undefined) {
    if (volume === undefined || flagged.get(name) === "detach") return undefined
    const unpack = `sudo tar -x --numeric-owner -C ${shellWord(name)}`
    const isWholeFolder = volume === dataFolder && kindOf(resolve(loaded.directory, name)) !== "file"
    const copy = isWholeFolder
      ? `stop them, and unpack it into an empty folder: drydock volume export ${shellWord(volume)} | ${unpack}`
      : "first copy the written files with 'drydock compose cp'"
    return undecided(
      name,
      `has its data in the volume ${volume}, which its services would no longer see. To take it along, ${copy}`,
      ["detach"],
    )
  }
  if (!isWritable) return undefined

  const Folder = resolve(formerCheckout.Folder, name)
  const loss = `has its data in ${describeCheckout({ ...formerCheckout, Folder })}, which its services would no longer see`
  if (loaded.checkout) {
    const old = pathName(loaded.directory, Folder)
    return flagged.get(old) === "detach" ? undefined : undecided(old, `${loss}. Check that it is here now`, ["detach"])
  }
  if (flagged.has(name)) return undefined
  if (volume === undefined)
    return undecided(name, `${loss}. Before you choose a copy, stop them with 'drydock compose stop'`, treatments)
  const stale = `They would get the older data in the volume ${volume}. To replace that, use 'drydock volume import'`
  return undecided(name, `${loss}. ${stale}`, [volume === dataFolder ? "empty" : "ship"])
}

/**
 * Refuses a switch of the checkout that leaves out a service with project files, because that service would not see the
 * files of the others.
 */
export function partialSwitchRefusals(
  { loaded, namespace, formerCheckout }: Facts,
  { services }: StackSpecs,
  staying: ReadonlyArray<ServiceSpec>,
): ReadonlyArray<string> {
  if (isSameCheckout(loaded.checkout, formerCheckout)) return []
  return staying
    .filter(({ Name }) => !services.some((spec) => spec.Name === Name))
    .filter(({ Labels }) => Labels?.[inPlaceLabel] || detailsLabel.isIn(Labels))
    .map(
      ({ Name }) =>
        `${descope(namespace, Name)} mounts the project's files too, so it has to switch with the others. Deploy it too, or remove it`,
    )
}

/**
 * Refuses services that cannot run on the checkout's node. The update would stop them, and their new tasks could never
 * start.
 */
export function placementRefusals(
  { loaded: { checkout }, formerCheckout, namespace, nodes, volumes }: Facts,
  { services }: StackSpecs,
): ReadonlyArray<string> {
  const node = nodes.find(({ ID }) => ID === checkout?.NodeID)
  if (checkout === undefined || node === undefined) return []
  if (node.Spec.Availability !== "active" && !isSameCheckout(checkout, formerCheckout)) {
    const remedy = `drydock node update --availability active ${shellWord(checkout.Hostname)}`
    return [`this folder is on ${checkout.Hostname}, which takes no tasks. First run: ${remedy}`]
  }

  return services.flatMap((spec) => {
    if (!spec.TaskTemplate.Placement?.Constraints?.includes(constraintFor(checkout))) return []
    const need = `${descope(namespace, spec.Name)} mounts files of ${describeCheckout(checkout)}`
    if (!nodeMatches(constraintsOf(spec.TaskTemplate), node)) return `${need}, but its constraints exclude that node`

    const mounted = usesOf(spec).map(({ volume, hostPath }) => (hostPath ? anchorOf(namespace, hostPath) : volume))
    const apart = volumes.find(
      ({ Name, Policy, HomeID = node.ID }) => mounted.includes(Name) && Policy === "stay" && HomeID !== node.ID,
    )
    if (apart === undefined) return []
    const remedy = `${apart.HostFolder ? "stop its services, copy that folder, and " : ""}run 'drydock volume move ${shellWord(apart.Name)} ${shellWord(checkout.Hostname)}'`
    return `${need}, but its data in ${apart.HostFolder ?? apart.Name} stays on ${apart.Home}. First ${remedy}`
  })
}

/**
 * Refuses a move to a checkout whose database folders are empty: a fresh clone is not the checkout that was moved.
 * `folders` are those that the deployed services write to.
 */
export async function emptyDatabaseRefusals(
  { engine }: Deployer,
  { loaded: { checkout }, formerCheckout, namespace, deployed }: Facts,
  { services }: StackSpecs,
  folders: ReadonlyArray<ShownFolder>,
): Promise<ReadonlyArray<string>> {
  if (!checkout || !formerCheckout || isSameCheckout(checkout, formerCheckout)) return []
  const refusals: Array<string> = []
  for (const spec of services) {
    const before = databaseFoldersOf(deployed.find(({ Name }) => Name === spec.Name))
    const old = folders.find(
      ({ Service, Path, Facts }) =>
        Service === spec.Name && before.includes(Path) && Facts && Facts.Storage !== "memory",
    )
    if (old === undefined) continue
    for (const path of databaseFoldersOf(spec)) {
      const { State } = await api.inspectNodeFolder(engine, checkout.NodeID, path)
      if (!isBlank(State)) continue
      const fact = `${descope(namespace, spec.Name)} had its data in ${old.Path} on ${old.Node}, and ${path} on ${checkout.Hostname} is ${State}`
      refusals.push(`${fact}. Put the data there. To start with an empty database, first run 'drydock compose down'`)
    }
  }
  return refusals
}
