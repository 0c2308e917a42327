import { humanSize } from "../../core/go/units.ts"
import type { Millis } from "../../core/instant.ts"
import type { VolumeOrigin } from "../../core/model/data/kept-volumes.ts"
import type { ImportOutcome } from "../../core/model/data/volume-import.ts"
import type {
  MoveOutcome,
  MoveProgress,
  MoveReason,
  MoveState,
  VolumeCopy,
  VolumePolicy,
  VolumeRecord,
} from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { soleDataOf } from "../data/sole-server.ts"
import type { ShownFolder } from "../folders/advice.ts"
import { anchoredFolder } from "../folders/anchors.ts"
import type { ShownHolder } from "../folders/network-advice.ts"
import type { FolderWriter } from "../folders/written.ts"
import { missingAdvice, unconfirmedHome } from "./advice.ts"
import { bindingOf } from "./binding.ts"
import { type WithoutData, withoutData } from "./left-data.ts"
import { copiesToChooseFrom } from "./other-copies.ts"
import { originStatus } from "./project-files/words.ts"
import { copyOn, hasUnknownNodes, hostOf } from "./records.ts"
import { acceptsNode, liveUsers, serviceNamed } from "./users.ts"

/** A volume as clients see it. Nodes are given by their host names. */
export interface ShownVolume {
  readonly Name: string
  /** What the volume stands for, if no service names it: an anonymous volume or a project path. */
  readonly Origin?: VolumeOrigin
  /** For an anchor: the host folder. The volume is empty, and only keeps its services on the node with that folder. */
  readonly HostFolder?: string
  /** The project path whose data the volume has. Leaders before 0.10.0 do not record it. */
  readonly ProjectPath?: string
  /** The user's last `--path` answer for that project path. */
  readonly PathAnswer?: string
  readonly Policy: VolumePolicy
  /** Set if the volume follows its owner although nobody has chosen that. */
  readonly IsImplied?: true
  /** The node that has the volume's data. With "per-node", that is where a task last started. */
  readonly Home?: string
  readonly HomeID?: string
  readonly Epoch: number
  /** The stack of a volume that no spec names. */
  readonly Stack?: string
  readonly Services: ReadonlyArray<string>
  /** The container paths at which removed services of a project wrote to the volume, or to its host folder. */
  readonly FormerMounts?: ReadonlyArray<{ readonly Service: string; readonly Target: string }>
  /** The services of which only one replica may write to the volume. Further replicas would wait. */
  readonly SingleWriters?: ReadonlyArray<string>
  readonly Copies: ReadonlyArray<VolumeCopy>
  /** What is going on or wrong, as a sentence. Empty if there is nothing to say. */
  readonly Status: string
  /** Set after a recovery, until it is known which copy is the newest. `Status` has what the nodes have answered. */
  readonly IsUnconfirmed?: true
  /** Set if the volume's home has no volume of that name, or a different one. */
  readonly IsMissing?: true
  /** Set if the scheduler has chosen the volume's home, but no container is known to have created it. */
  readonly IsNew?: true
  /** Set if the volume's services are removed or have no tasks. */
  readonly IsIdle?: true
  readonly WithoutData?: ReadonlyArray<WithoutData>
  readonly Move?: ShownMove
  readonly LastMove?: MoveOutcome
  /** The import under way. `IsStuck` is true if its node is down. */
  readonly Import?: { readonly ID: string; readonly To: string; readonly IsStuck: boolean }
  readonly LastImport?: ImportOutcome
}

export interface ShownMove {
  readonly State: MoveState
  readonly From: string
  readonly To?: string
  readonly Reason: MoveReason
  readonly StartedAt: string
  /** The number of failed attempts. `Error` is the reason of the last one. */
  readonly Failures: number
  readonly Error?: string
  readonly Progress?: MoveProgress
  /** Set if the move cannot go on until a node comes back, or a new one can take the volume. */
  readonly IsStuck?: true
}

export interface ClusterVolumes {
  /** The policy of volumes without a label. With `IsImplied`, that is "auto", which `volume default` prints instead. */
  readonly Default: VolumePolicy
  readonly IsImplied?: true
  readonly Volumes: ReadonlyArray<ShownVolume>
  /**
   * The anonymous volumes of one stack that will be deleted with their tasks. Present only if the request named a
   * stack.
   */
  readonly Unrecorded?: ReadonlyArray<Pick<ShownVolume, "Name" | "Origin">>
  /** Warnings about the data of that stack's services. */
  readonly Warnings?: ReadonlyArray<string>
  /** The host folders that projects write to. */
  readonly Folders?: ReadonlyArray<ShownFolder>
  /** The mounts through which any service writes to a host folder. Present only in the list of all volumes. */
  readonly Writers?: ReadonlyArray<FolderWriter>
  /** The databases that may be running on network storage. */
  readonly Holders?: ReadonlyArray<ShownHolder>
}

export function showVolume(reader: Reader, record: VolumeRecord): ShownVolume {
  const { ID, Home, Epoch, Copies, Move, LastMove, Import, LastImport } = record
  const host = (nodeId: string | undefined): string => hostOf(reader, nodeId)
  const error = Move?.ReportedError ?? Move?.Error
  const move: ShownMove | undefined = Move && {
    State: Move.State,
    From: host(Move.From),
    ...(Move.To && { To: host(Move.To) }),
    Reason: Move.Reason,
    StartedAt: Move.StartedAt,
    Failures: Move.Failures,
    ...(error && { Error: error }),
    ...(Move.Progress && { Progress: Move.Progress }),
    ...(isStuck(reader, record) && { IsStuck: true }),
  }

  const users = liveUsers(reader, record)
  const { policy, isImplied } = bindingOf(reader, record)
  const HostFolder = record.HostFolder ?? anchoredFolder(users)
  const left = withoutData(reader, record)
  const writers = record.Users.filter(({ Service, OwnSlot }) => {
    const service = serviceNamed(reader, Service)
    return OwnSlot !== undefined && (!isImplied || (service && soleDataOf(reader, service)))
  }).map(({ Service }) => Service)
  const FormerMounts = record.Users.flatMap(({ Service, Target, AtHome }) =>
    Target && AtHome && !serviceNamed(reader, Service) ? { Service, Target } : [],
  )

  return {
    Name: ID,
    ...(record.Origin?.Stack && { Stack: record.Origin.Stack }),
    ...(record.Origin && { Origin: record.Origin }),
    ...(HostFolder && { HostFolder }),
    ...(record.ProjectPath && { ProjectPath: record.ProjectPath }),
    ...(record.PathAnswer && { PathAnswer: record.PathAnswer }),
    Policy: policy,
    ...(isImplied && { IsImplied: true }),
    ...(Home && { Home: host(Home), HomeID: Home }),
    Epoch,
    Services: users.map(({ user }) => user.Service),
    ...(FormerMounts.length > 0 && { FormerMounts }),
    ...(writers.length > 0 && { SingleWriters: writers }),
    Copies: Copies.map(({ Node, Kind, AsOf }) => ({ Node: host(Node), Kind, AsOf })),
    Status: move ? describeMove(move, record) : describeRest(reader, record) || (left[0]?.Message ?? ""),
    ...(record.Unconfirmed && { IsUnconfirmed: true }),
    ...(record.Missing && { IsMissing: true }),
    ...(record.NewBy === "scheduler" && { IsNew: true }),
    ...(Home && users.every(({ tasks }) => tasks.length === 0) && { IsIdle: true }),
    ...(left.length > 0 && { WithoutData: left }),
    ...(Import && {
      Import: { ID: Import.ID, To: host(Import.To), IsStuck: reader.get("nodes", Import.To)?.Status.State === "down" },
    }),
    ...(LastImport && { LastImport }),
    ...(move && { Move: move }),
    ...(LastMove && { LastMove: { ...LastMove, From: host(LastMove.From), To: LastMove.To && host(LastMove.To) } }),
  }
}

function isStuck(reader: Reader, record: VolumeRecord): boolean {
  const { Home = "", Move, Stuck } = record
  const state = reader.get("nodes", Home)?.Status.State ?? "down"
  // A failed install is taken back, so it is stuck only if the source is down or no longer has its copy.
  if (Move?.State === "installing")
    return (
      Move.IsReturning === true &&
      (!copyOn(record, Move.From) || reader.get("nodes", Move.From)?.Status.State === "down")
    )
  if (state === "down") return true
  return Stuck !== undefined && !hasUnknownNodes(reader)
}

/**
 * Whether a volume is known to exist on some node, and so is worth showing. It does not if its tasks have never
 * started.
 */
export const isKnownSomewhere = ({ Home, Copies, Doubt, Import }: VolumeRecord): boolean =>
  Import !== undefined || Doubt !== undefined || Home !== undefined || Copies.length > 0

/**
 * How many volumes the cluster's status lists, since the screen cannot show more. Those that are moving or were left
 * behind come first, and may exceed it.
 */
const forStatus_max = 200

export function volumesForStatus(reader: Reader): { readonly volumes?: ReadonlyArray<ShownVolume> } {
  const records = new Set(reader.find("volumes", "state", "moving"))
  for (const record of reader.find("volumes", "state", "left").slice(0, forStatus_max)) records.add(record)
  for (const record of reader.all("volumes")) {
    if (records.size >= forStatus_max) break
    if (isKnownSomewhere(record)) records.add(record)
  }
  return records.size === 0 ? {} : { volumes: [...records].map((record) => showVolume(reader, record)) }
}

function describeMove(
  { State, To, Error: error, Progress }: ShownMove,
  { Move, Stuck, HostFolder }: VolumeRecord,
): string {
  if (HostFolder && (State === "copying" || State === "finishing"))
    return `pinning the services of ${HostFolder} to ${To}`
  switch (State) {
    case "waiting":
      if (error === undefined) return Stuck ? `cannot move: ${Stuck}` : "waiting for a node to move to"
      if (Move?.IsHalted) return `the move failed: ${error}; ${Stuck}`
      return `the move failed and will be retried: ${error}${Stuck ? `; ${Stuck}` : ""}`
    case "copying":
      return Move?.IsReceiving ? `copying to ${To}${describeProgress(Progress)}` : `preparing ${To}`
    case "stopping":
      return `stopping its tasks for the move to ${To}${expectedAway(Progress?.LastPass_ms)}`
    case "finishing":
      return `copying the rest to ${To}, and verifying`
    case "installing":
      return `installing on ${To}${Move?.ReportedError ? `: ${Move.ReportedError}` : ""}`
  }
}

function describeProgress(progress: MoveProgress | undefined): string {
  if (progress === undefined) return ""
  const { Pass, Bytes, DoneBytes, LastPass_ms } = progress
  // The downtime is estimated only from the second pass on, since the first copies everything.
  const away = Pass > 2 || (Pass === 2 && DoneBytes >= Bytes) ? expectedAway(LastPass_ms) : ""
  return `: pass ${Pass}, ${humanSize(DoneBytes, 3)} of ${humanSize(Bytes, 3)}${away}`
}

const expectedAway = (lastPass: Millis | undefined): string =>
  lastPass === undefined ? "" : `; expected downtime: ${(lastPass / 1_000).toFixed(1)} s plus a restart`

function describeRest(reader: Reader, record: VolumeRecord): string {
  const { Home, Fixed, Missing, NotLocal, Stuck, LastMove } = record
  const { policy, bound, isImplied } = bindingOf(reader, record)
  const state = reader.get("nodes", Home ?? "")?.Status.State
  if (record.Import) return `being imported on ${hostOf(reader, record.Import.To)}`
  if (NotLocal) return "it has a driver or options, so tasks are not bound to it"
  if (!Fixed && policy !== "per-node" && copiesToChooseFrom(reader, record).length > 0)
    return "no home: choose a copy with 'drydock volume use'"
  if (record.Unconfirmed) return unconfirmedHome(reader, record)
  if (Home !== undefined && state !== "ready" && state !== "unknown") return `its home is ${state ?? "removed"}`
  if (Missing && !record.NewBy) return `missing at its home${missingAdvice(reader, record)}`
  if (Stuck) return `cannot move: ${Stuck}`
  const users = isImplied ? liveUsers(reader, record).filter(({ claim }) => !claim.isShared && !claim.label) : bound
  const apart = Fixed ? users.filter(({ service }) => !acceptsNode(service, reader.get("nodes", Home ?? ""))) : []
  if (apart.length > 0)
    return `out of reach for ${apart.map(({ user }) => user.Service).join(", ")}, whose constraints exclude the home`
  if (record.CopyOf && record.Users.length === 0) return describeRollbackCopy(record)
  if (record.AsideOf && record.Users.length === 0)
    return `set aside by a move or import of ${record.AsideOf}; remove it there when you no longer need it`
  if (LastMove?.Result === "failed") return `the last move failed: ${LastMove.Error}`
  return LastMove?.SetAside
    ? `the volume that was on its home before is now ${LastMove.SetAside}`
    : originStatus(record.Origin)
}

function describeRollbackCopy({ CopyOf, KeptWith, IsDiscarded }: VolumeRecord): string {
  const copy = `a rollback's copy of ${CopyOf}`
  if (IsDiscarded) return `${copy}, which is being removed`
  if (KeptWith) return `${copy}, kept as long as release ${KeptWith.Release} of ${KeptWith.Stack}`
  return `${copy}; remove it there when you no longer need it`
}

export function unrecordedVolumes(reader: Reader, stack: string): NonNullable<ClusterVolumes["Unrecorded"]> {
  return reader.find("services", "stack", stack).flatMap(({ ID, Spec }) =>
    reader.find("tasks", "service", ID).flatMap(({ Slot, Status, DesiredState }) =>
      (Status.Volumes ?? []).flatMap(({ Name, Target }) => {
        if (!Slot || !Target || DesiredState !== "running" || reader.get("volumes", Name)) return []
        return { Name, Origin: { Kind: "anonymous", Service: Spec.Name, Slot, Target } as const }
      }),
    ),
  )
}
