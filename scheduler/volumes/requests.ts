import * as Result from "effect/Result"
import { type Answer, refuse } from "../../core/errors.ts"
import { newId } from "../../core/id.ts"
import type { Mount } from "../../core/model/container-spec.ts"
import { sharedPathOf } from "../../core/model/data/kept-volumes.ts"
import { filesImageOf } from "../../core/model/data/project-files.ts"
import type { VolumeImport } from "../../core/model/data/volume-import.ts"
import type { Actor } from "../../core/model/history.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { type Node, nodeName } from "../../core/model/node.ts"
import type { VolumeRecord, VolumeUser } from "../../core/model/volume.ts"
import type { Random } from "../../core/random.ts"
import type { Transaction } from "../../core/store/transaction.ts"
import type { Work } from "../../core/work.ts"
import { hostFolderAdvice, hostFoldersOf } from "../folders/anchors.ts"
import { importTarget } from "./archives.ts"
import { bindingOf, boundVolumes, defaultPolicy } from "./binding.ts"
import { endImport } from "./imports.ts"
import { beginAttempt, reasonToLeave } from "./move-steps.ts"
import { changeVolume, copyOn, endMove, hostOf, movingTogether, newHome } from "./records.ts"
import { isSingle } from "./starts.ts"
import { closed, Targets, volumeGroupOf } from "./targets.ts"
import { acceptsNode, liveUsers, protects } from "./users.ts"

/* Carries out users' requests about a volume. Each function does all its checks before it writes. */

const done = Result.succeed(null)

const unbound = ({ ID, NotLocal }: VolumeRecord): Answer<never> =>
  refuse(
    409,
    NotLocal
      ? `volume ${ID} has a driver or options, so it has no home`
      : `volume ${ID} has no single owner or is per-node, so its tasks would not go where it is: give its service the label ${volumeLabel}=follow or stay`,
  )

export function* requestMove(
  context: { readonly tx: Transaction; readonly random: Random },
  record: VolumeRecord,
  target: Node | undefined,
  verify: boolean,
): Work<Answer<null>> {
  const { tx } = context
  const { ID, Home = "", Fixed } = record
  if (bindingOf(tx, record).policy === "per-node") return unbound(record)
  if (!Fixed) return refuse(409, `volume ${ID} has no home yet: choose a copy with 'drydock volume use'`)
  if (target?.ID === Home) return refuse(409, `volume ${ID} is on ${nodeName(target)} already`)
  const home = tx.get("nodes", Home)
  if (home?.Status.State !== "ready") return refuse(409, `volume ${ID} cannot be read: its home is ${closed(home)}`)
  const group = volumeGroupOf(tx, record)
  for (const { ID: name, Move, Missing, NewBy, Unconfirmed, Import } of group.volumes) {
    if (Import) return refuse(409, `volume ${name} is being imported`)
    if (Unconfirmed)
      return refuse(
        409,
        `the home of volume ${name} is in doubt after a recovery: confirm it with 'drydock volume use'`,
      )
    // A move that only waits can be given another target.
    if (Move && Move.State !== "waiting") return refuse(409, `volume ${name} is being moved to ${hostOf(tx, Move.To)}`)
    if (Missing ?? NewBy) return refuse(409, `volume ${name} does not exist on ${nodeName(home)}`)
  }

  // No move copies host folders, so the services would start on empty ones. A user who has copied a folder says so by
  // moving its anchor, and only that move is allowed.
  const folders = hostFoldersOf(tx, group.volumes)
  const advice = hostFolderAdvice(folders, target && nodeName(target))
  if (advice && !folders.some(({ anchor }) => anchor === ID)) return refuse(409, `volume ${ID} cannot move: ${advice}`)

  const intent = { From: Home, Chosen: target?.ID, Verify: verify || undefined, StartedAt: tx.timestamp, Failures: 0 }
  const chosen = yield* new Targets(tx).choose(group, intent)
  if (Result.isFailure(chosen)) return refuse(409, `volume ${ID} cannot move: ${chosen.failure}`)
  beginAttempt(context, group.volumes, { ...intent, Reason: "request" }, { State: "copying", To: chosen.success })
  return done
}

export function cancelMove(tx: Transaction, record: VolumeRecord): Answer<null> {
  const { ID, Move } = record
  if (Move === undefined) return refuse(409, `volume ${ID} is not being moved`)
  const from = hostOf(tx, Move.From)
  if (Move.State === "installing")
    return refuse(409, `the home of volume ${ID} is ${hostOf(tx, Move.To)} already: move it back to ${from} afterwards`)
  const reason = Move.Reason === "request" ? undefined : reasonToLeave(tx, volumeGroupOf(tx, record))
  if (reason !== undefined) {
    const other =
      reason === "resources" ? `reserve what ${from} can hold` : `change the constraints that exclude ${from}`
    const remedy = reason === "drain" ? `make ${from} active` : other
    return refuse(409, `the move of volume ${ID} would start again at once: ${remedy}, which cancels it`)
  }
  endMove(tx, record, { Result: "cancelled" })
  return done
}

/**
 * Makes a node's copy the volume's home, whatever the present home has. With `isEmpty`, the home gets an empty volume
 * instead.
 */
export function useCopy(
  { tx, random }: { readonly tx: Transaction; readonly random: Random },
  record: VolumeRecord,
  node: Node,
  isEmpty: boolean,
  By?: Actor,
): Answer<null> {
  const { ID, Home, Fixed, Missing, Replaced, Unconfirmed } = record
  const name = nodeName(node)
  const { policy, bound } = bindingOf(tx, record)
  const importing = tx.get("nodes", record.Import?.To ?? "")
  if (importing && (importing === node || importing.Status.State !== "down"))
    return refuse(409, `volume ${ID} is being imported`)
  if (policy === "per-node") return isEmpty || record.NotLocal ? unbound(record) : preferCopy(tx, record, node)
  const isHome = Home === node.ID
  const follows = (service: string): boolean =>
    bound.some((entry) => entry.user.Service === service && (entry.user.AtHome || acceptsNode(entry.service, node)))
  const Users = record.Users.map(
    (user): VolumeUser => ({ ...user, DataOn: undefined, ...(follows(user.Service) && { AtHome: true }) }),
  )
  if (isHome && Fixed && !Unconfirmed && !Missing) {
    if (isEmpty || record.Users.every(({ DataOn }) => DataOn === undefined))
      return refuse(409, `${name} is the home of volume ${ID} already`)
    changeVolume(tx, ID, { Users })
    return done
  }

  const hasFiles = Unconfirmed ? record.Doubt?.IsHomeBlank !== true : !Missing || Replaced === "with files"
  // An empty start needs an import if the node has a copy to set aside, or if a container would fill the volume from an
  // old seed.
  const isSeeded = bound.some(({ claim }) => seedsFolder(claim.mount))
  if (isEmpty && (copyOn(record, node.ID) || (isHome && hasFiles) || isSeeded))
    return beginImport(tx, ID, node, { ID: newId(random), IsEmpty: true, By })

  endImport(tx, record, { Error: `${name} was made its home` })
  // The other volumes of an install have their new home already, so they must still be installed or taken back.
  const members = record.Move?.State === "installing" ? [record] : movingTogether(tx, record)
  endMove(tx, record, { Result: "cancelled", Error: `${name} was made its home` }, members)
  changeVolume(tx, ID, {
    ...newHome(tx, record, node.ID, "diverged"),
    // A report that an earlier volume was removed there must not count for this one.
    Since: tx.timestamp,
    Fixed: true,
    NewBy: isEmpty ? "user" : undefined,
    Users,
  })
  return done
}

/**
 * Whether a mount seeds a whole volume with shipped files. A mounted file does not count, since it has to exist. Nor
 * does a shared path, which has the files of its release.
 */
const seedsFolder = (mount: Mount): boolean =>
  filesImageOf(mount) !== undefined && !sharedPathOf(mount) && !mount.VolumeOptions?.Subpath

/**
 * Carries out `volume use` for an unprotected volume: brings the tasks back to this node's copy, or dismisses the
 * warning if they already use it.
 */
function preferCopy(tx: Transaction, record: VolumeRecord, node: Node): Answer<null> {
  const { ID } = record
  const name = nodeName(node)
  const live = liveUsers(tx, record)
  const single = live.filter(isSingle)
  if (live.length > 0 && single.length === 0) return unbound(record)
  const allowed = single.filter(({ service }) => acceptsNode(service, node))
  if (single[0] && allowed.length === 0)
    return refuse(409, `the constraints of ${single[0].user.Service} exclude ${name}`)
  const held = allowed.flatMap(({ tasks }) => tasks).flatMap((task) => boundVolumes(tx, task))
  const holding = held.find(({ Home }) => Home !== node.ID)
  if (holding) return refuse(409, `its service has to stay with volume ${holding.ID}: first move that to ${name}`)
  const isOpen = node.Status.State === "ready" && node.Spec.Availability === "active"
  if (!isOpen && allowed.some(({ user }) => user.Node !== node.ID))
    return refuse(409, `${name} is ${closed(node)}, so no task can start there`)
  const Users = record.Users.map((user): VolumeUser => {
    if (allowed.some((one) => one.user === user)) return { ...user, Node: node.ID, DataOn: undefined, Returns: true }
    // A service that is currently removed forgets its node, so that it comes back to the chosen copy.
    return live.some((one) => one.user === user) ? user : { ...user, Node: undefined, DataOn: undefined }
  })
  changeVolume(tx, ID, {
    ...newHome(tx, record, node.ID, "diverged"),
    Users,
    ...(record.Home !== node.ID && { Engine: undefined }),
  })
  return done
}

/**
 * Starts an import on a node that has the unpacked archive. The volume becomes protected, since its tasks might
 * otherwise start elsewhere.
 */
export function beginImport(tx: Transaction, name: string, node: Node, what: Omit<VolumeImport, "To">): Answer<null> {
  return Result.map(importTarget(tx, name, node), () => {
    const record = changeVolume(tx, name, {})
    const { policy } = bindingOf(tx, record)
    endMove(tx, record, { Result: "cancelled", Error: `${name} is being imported` })
    changeVolume(tx, name, {
      Import: { ...what, To: node.ID, From: record.Home },
      ...(!protects(policy) && { Policy: defaultPolicy(tx) === undefined ? "follow" : "stay" }),
    })
    return null
  })
}
