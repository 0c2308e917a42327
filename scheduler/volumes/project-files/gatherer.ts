import * as Result from "effect/Result"
import { type Instant, seconds } from "../../../core/instant.ts"
import { isCheck } from "../../../core/model/check.ts"
import { volumeState } from "../../../core/model/data/volume-state.ts"
import type { Node } from "../../../core/model/node.ts"
import type { Task } from "../../../core/model/task.ts"
import type { VolumeRecord } from "../../../core/model/volume.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { scan, type Work } from "../../../core/work.ts"
import { type Member, TieGraph } from "../../groups/graph.ts"
import { homeOfPart, meetingRank, movingParts, wasLeft } from "../../groups/split.ts"
import type { ControlLoop, CycleInput } from "../../loop.ts"
import { compareRanks } from "../../placement/ranking.ts"
import { isDesiredRunning } from "../../tasks.ts"
import { bindingOf, boundVolumes } from "../binding.ts"
import { changeVolume } from "../records.ts"
import { requestMove } from "../requests.ts"
import type { VolumeGroup } from "../targets.ts"
import { canRunOn } from "../users.ts"
import { keepsVolumes } from "./mounts.ts"
import { mergeTarget } from "./second-copies.ts"

const retry_ms = seconds(30)

/**
 * Moves a project's volumes to one node, when a release adds a service that mounts volumes with different homes. It
 * also moves each second copy of a path to the node with that path's data, where it is merged.
 */
export class VolumeGatherer implements ControlLoop {
  readonly name = "gather volumes"
  /** Tasks that wait for volumes. */
  readonly #waiting = new Set<string>()
  /** The moves that were asked for since the last retry. */
  readonly #tried = new Set<string>()
  #retryAt: Instant | undefined

  nextWake(): Instant | undefined {
    return this.#retryAt
  }

  *turn(turn: CycleInput): Work<void> {
    const { tx, now } = turn
    if (this.#retryAt !== undefined && now >= this.#retryAt) {
      this.#retryAt = undefined
      this.#tried.clear()
    }
    // Refused moves are tried again only if the cluster has changed since.
    if (this.#tried.size > 0 && turn.changes.length > 0) this.#retryAt ??= now + retry_ms

    for (const second of tx.find("volumes", "state", "unmerged")) {
      const data = mergeTarget(tx, second)
      if (data === undefined || data.Home === second.Home || second.Origin?.Kind !== "stray") continue
      const Note = yield* this.#move(turn, second, data)
      if (Note !== undefined) changeVolume(tx, second.ID, { Origin: { ...second.Origin, Note } })
    }

    // A new leader scans all tasks, because `HomeWaiter` does not rewrite those whose reason is unchanged.
    if (turn.first && tx.count("volumes") > 0) yield* scan(tx.all("tasks"), (task) => this.#note(task))
    yield* scan(turn.changes, ({ table, after }) => table === "tasks" && after && this.#note(after))
    for (const id of this.#waiting) {
      const task = tx.get("tasks", id)
      const volumes = task?.WaitsFor && isDesiredRunning(task) ? boundVolumes(tx, task) : []
      const service = tx.get("services", task?.ServiceID ?? "")
      // Volumes are not moved for a check, because a move stops the services that own the data.
      if (volumes.length < 2 || !service || !keepsVolumes(tx, service) || isCheck(service.Spec))
        this.#waiting.delete(id)
      else if (areApart(volumes)) yield* this.#unite(turn, { service, slot: task?.Slot })
      yield
    }
  }

  #note({ ID, WaitsFor }: Task): void {
    if (WaitsFor) this.#waiting.add(ID)
  }

  /**
   * Starts all moves that bring the volumes of a waiting task to one node, or none of them: starting only some would
   * cause outages for nothing.
   */
  *#unite(turn: CycleInput, member: Member): Work<void> {
    const { tx } = turn
    const volumes = volumesToUnite(tx, member)
    if (volumes.some(({ Move }) => Move)) return
    const settled = volumes.filter((record) => volumeState(record) === "settled")
    if (!this.#isFirstTry(settled.map(({ ID, Epoch }) => `${ID} ${Epoch}`).join())) return

    const parts = movingParts(tx, settled)
    const rank = (nodeId: string): ReadonlyArray<number> => meetingRank(tx, settled, nodeId)
    for (const nodeId of [...new Set(parts.map(homeOfPart))].sort((a, b) => compareRanks(rank(a), rank(b)))) {
      const target = tx.get("nodes", nodeId)
      const coming = parts.filter((part) => homeOfPart(part) !== nodeId)
      const isAnchored = settled.some((record) => record.Home === nodeId && !follows(tx, record))
      if (!canRunOn(member.service, target) || (wasLeft(settled, nodeId) && !isAnchored)) continue
      if (coming.every((part) => mayLeave(tx, part)) && (yield* moveAll(turn, coming, target))) return
    }
  }

  #isFirstTry(key: string): boolean {
    if (this.#tried.has(key)) return false
    this.#tried.add(key)
    return true
  }

  /**
   * Requests a move of `record` to the home of another volume, unless that was just tried. Returns the reason if it is
   * refused.
   */
  *#move(turn: CycleInput, record: VolumeRecord, { Home = "" }: VolumeRecord): Work<string | undefined> {
    const target = turn.tx.get("nodes", Home)
    if (target === undefined || !this.#isFirstTry(`${record.ID} ${record.Epoch} ${Home}`)) return undefined

    const answer = yield* requestMove(turn, record, target, false)
    return Result.isFailure(answer) ? answer.failure.message : undefined
  }
}

const areApart = (volumes: ReadonlyArray<VolumeRecord>): boolean =>
  new Set(volumes.flatMap((record) => (volumeState(record) === "settled" ? record.Home : []))).size > 1

/**
 * The volumes to bring to one node for a member. These are all volumes that mounts connect with it, because otherwise
 * two readers would pull a volume back and forth. Firmly tied volumes come first, so that a reader's needs do not hold
 * up an owner.
 */
function volumesToUnite(reader: Reader, member: Member): ReadonlyArray<VolumeRecord> {
  const graph = new TieGraph(reader)
  const { volumes } = graph.groupOf(member, ({ kind, isFirm }) => kind === "volume" && isFirm)
  return volumes.length > 0 ? volumes : graph.groupOf(member, ({ kind }) => kind === "volume").volumes
}

const follows = (reader: Reader, record: VolumeRecord): boolean => bindingOf(reader, record).policy === "follow"

/**
 * Whether these volumes may be moved automatically. Each attempt stops their tasks, so after a failed move the user
 * decides.
 */
const mayLeave = (reader: Reader, { volumes }: VolumeGroup): boolean =>
  volumes.every((record) => follows(reader, record) && record.LastMove?.Result !== "failed")

function* moveAll(turn: CycleInput, parts: ReadonlyArray<VolumeGroup>, target: Node | undefined): Work<boolean> {
  const start = turn.tx.savepoint()
  for (const first of parts.flatMap(({ volumes }) => volumes.slice(0, 1))) {
    if (Result.isSuccess(yield* requestMove(turn, first, target, false))) continue
    turn.tx.rollback(start)
    return false
  }
  return true
}
