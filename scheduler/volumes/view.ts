import { humanSize } from "../../core/go/units.ts"
import type { Millis } from "../../core/instant.ts"
import type {
  MoveOutcome,
  MoveProgress,
  MoveState,
  VolumeCopy,
  VolumePolicy,
  VolumeRecord,
} from "../../core/model/volume.ts"
import type { Reader } from "../../core/store/reader.ts"
import { bindingOf, liveUsers } from "./binding.ts"
import { hostOf } from "./records.ts"
import { hasUnknownNodes } from "./targets.ts"
import { unconfirmedHome } from "./waiting.ts"

/** A volume as clients see it. Nodes are given by their host names. */
export interface ShownVolume {
  readonly Name: string
  readonly Policy: VolumePolicy
  /** With "per-node": where a task last started. */
  readonly Home?: string
  readonly HomeID?: string
  readonly Epoch: number
  readonly Services: ReadonlyArray<string>
  readonly Copies: ReadonlyArray<VolumeCopy>
  /** What is going on or wrong, as a sentence. Empty if there is nothing to say. */
  readonly Status: string
  readonly Move?: ShownMove
  readonly LastMove?: MoveOutcome
}

export interface ShownMove {
  readonly State: MoveState
  readonly From: string
  readonly To?: string
  readonly Reason: "drain" | "constraints" | "request"
  readonly StartedAt: string
  /** Failed attempts, and the reason of the last one. */
  readonly Failures: number
  readonly Error?: string
  readonly Progress?: MoveProgress
  /** It cannot go on until a node comes back, or a new one can take the volume. */
  readonly IsStuck?: true
}

export interface ClusterVolumes {
  readonly Default: VolumePolicy
  readonly Volumes: ReadonlyArray<ShownVolume>
}

export function showVolume(reader: Reader, record: VolumeRecord): ShownVolume {
  const { ID, Home, Epoch, Copies, Move, LastMove } = record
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
  return {
    Name: ID,
    Policy: bindingOf(reader, record).policy,
    ...(Home && { Home: host(Home), HomeID: Home }),
    Epoch,
    Services: liveUsers(reader, record).map(({ user }) => user.Service),
    Copies: Copies.map(({ Node, Kind, AsOf }) => ({ Node: host(Node), Kind, AsOf })),
    Status: move ? describeMove(move, record) : describeRest(reader, record),
    ...(move && { Move: move }),
    ...(LastMove && { LastMove: { ...LastMove, From: host(LastMove.From), To: LastMove.To && host(LastMove.To) } }),
  }
}

function isStuck(reader: Reader, { Home = "", Move, Stuck }: VolumeRecord): boolean {
  const state = reader.get("nodes", Home)?.Status.State ?? "down"
  if (state === "down") return true
  if (Move?.State === "installing") return Move.ReportedError !== undefined
  return Stuck !== undefined && !hasUnknownNodes(reader)
}

/** Whether a record is worth showing: that of a service whose tasks have never started is not. */
export const isKnownSomewhere = ({ Home, Copies }: VolumeRecord): boolean => Home !== undefined || Copies.length > 0

/** For the screen, which cannot show more. Volumes with something to report come first. */
const forStatus_max = 200

export function volumesForStatus(reader: Reader): { readonly volumes?: ReadonlyArray<ShownVolume> } {
  const records = new Set(reader.find("volumes", "state", "moving"))
  for (const record of reader.all("volumes")) {
    if (records.size >= forStatus_max) break
    if (isKnownSomewhere(record)) records.add(record)
  }
  return records.size === 0 ? {} : { volumes: [...records].map((record) => showVolume(reader, record)) }
}

function describeMove({ State, To, Error: error, Progress }: ShownMove, { Move, Stuck }: VolumeRecord): string {
  switch (State) {
    case "waiting":
      if (error === undefined) return "waiting for a node to move to"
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
  // The first pass copies everything, so it says little about the last.
  const away = Pass > 2 || (Pass === 2 && DoneBytes >= Bytes) ? expectedAway(LastPass_ms) : ""
  return `: pass ${Pass}, ${humanSize(DoneBytes, 3)} of ${humanSize(Bytes, 3)}${away}`
}

const expectedAway = (lastPass: Millis | undefined): string =>
  lastPass === undefined ? "" : `; expected downtime: ${(lastPass / 1_000).toFixed(1)} s plus a restart`

function describeRest(reader: Reader, record: VolumeRecord): string {
  const { Home, Fixed, Copies, Missing, NotLocal, Stuck, LastMove } = record
  const { policy, apart } = bindingOf(reader, record)
  const state = reader.get("nodes", Home ?? "")?.Status.State
  if (NotLocal) return "it has a driver or options, so tasks are not bound to it"
  if (!Fixed && policy !== "per-node" && Copies.length > 0) return "no home: choose a copy with 'drydock volume use'"
  if (record.Unconfirmed) return unconfirmedHome(reader, record)
  if (Home !== undefined && state !== "ready" && state !== "unknown") return `its home is ${state ?? "removed"}`
  if (Missing) return "missing at its home"
  if (Stuck) return `cannot move: ${Stuck}`
  if (apart.length > 0)
    return `not bound: ${apart.map(({ user }) => user.Service).join(", ")}, whose constraints exclude the home`
  if (LastMove?.Result === "failed") return `the last move failed: ${LastMove.Error}`
  return LastMove?.SetAside ? `the volume that was on its home before is now ${LastMove.SetAside}` : ""
}
