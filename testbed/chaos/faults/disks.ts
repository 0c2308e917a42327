import type { Random } from "../../../core/random.ts"
import type { ClusterStatus } from "../../../nodes/protocol/status.ts"
import type { NodeProcess } from "../../node-process.ts"
import type { SlowDisk } from "../../slow-disk.ts"
import type { WriteCache } from "../../write-cache.ts"
import { type Fault, type Scene, startAgain } from "./fault.ts"

export interface Disk {
  readonly flushes: SlowDisk
  readonly cache: WriteCache
}

/** The flush time while a kill is aimed at a snapshot. Otherwise the save would be over before its line in the log is read. */
const aiming_ms = 30

export function diskFaults(diskOf: (node: NodeProcess) => Disk): ReadonlyArray<Fault> {
  /** Also repairs the disk, for the next start. */
  async function crash(node: NodeProcess, losesPower: boolean, random: Random): Promise<void> {
    const { flushes, cache } = diskOf(node)
    await node.end("SIGKILL")
    flushes.delay(0)
    const share = random.pick([0, 0, 0.5, 0.95]) ?? 0
    if (losesPower) cache.lose(node.dataDir, () => random.chance(share))
  }

  async function cutPower(nodes: ReadonlyArray<NodeProcess>, { random, wait }: Scene): Promise<void> {
    // A slow disk is nearly always in the middle of a flush.
    for (const node of nodes) diskOf(node).flushes.delay(random.range(0, 200))
    await wait(random.range(0, 500))
    await Promise.all(nodes.map((node) => crash(node, true, random)))
    await Promise.all(nodes.map(startAgain))
  }

  async function delayFlushes({ node, length_ms, random, wait }: Scene): Promise<void> {
    diskOf(node).flushes.delay(random.pick([20, 100, 700, length_ms]) ?? 0)
    await wait(length_ms)
    diskOf(node).flushes.delay(0)
  }

  async function failFlushes({ node, length_ms, random, wait }: Scene): Promise<void> {
    diskOf(node).flushes.fail(random.chance(0.5) ? "EIO" : "ENOSPC")
    await wait(length_ms / 2)
    diskOf(node).flushes.delay(0)
    await wait(length_ms / 2)
    // As the manual says, a daemon needs a restart after a failed flush.
    await crash(node, random.chance(0.5), random)
    await startAgain(node)
  }

  /** Waits until a manager begins to save a snapshot. Returns false if it does not. */
  function nextSnapshot(node: NodeProcess, { logs, wait }: Scene): Promise<boolean> {
    const before = logs.snapshotsOf(node)
    return wait(30_000, () => logs.snapshotsOf(node) > before)
  }

  async function killInSnapshot(saver: NodeProcess, victim: NodeProcess, scene: Scene): Promise<void> {
    const { random, wait, note } = scene
    diskOf(saver).flushes.delay(aiming_ms)
    if (await nextSnapshot(saver, scene)) note("kill while a snapshot is saved", victim)
    await wait(random.range(0, 2 * aiming_ms))
    await crash(victim, random.chance(0.5), random)
    diskOf(saver).flushes.delay(0)
    await Promise.all([saver, victim].map(startAgain))
  }

  /** A manager is away until the others have compacted their logs. It or the leader is killed as it gets their snapshot. */
  async function killInCatchUp(scene: Scene): Promise<void> {
    const { cluster, logs, node, random } = scene
    await node.end("SIGKILL")
    await nextSnapshot(cluster.managers.find((other) => other !== node) ?? node, scene)
    node.start()
    await killInSnapshot(node, random.chance(0.7) ? node : (logs.leader ?? node), scene)
  }

  /** The leader is killed, and the first manager that votes for its successor loses power. */
  async function cutAfterVote({ cluster, logs, random, wait, note }: Scene): Promise<void> {
    const before = logs.voters.length
    for (const node of cluster.managers) diskOf(node).flushes.delay(aiming_ms)
    await logs.leader?.end("SIGKILL")
    await wait(cluster.managers.length < 3 ? 0 : 20_000, () => logs.voters.length > before)
    const voter = logs.voters[before]
    if (voter) await crash(voter, true, random)
    if (voter) note("power cut after a vote", voter)
    for (const node of cluster.managers) diskOf(node).flushes.delay(0)
    await Promise.all(cluster.nodes.map(startAgain))
  }

  /** A follower loses power as soon as the leader has said what it has acknowledged. */
  async function cutAfterAcknowledgement({ cluster, logs, random, wait, note }: Scene): Promise<void> {
    const follower = random.pick(cluster.managers.filter((node) => node !== logs.leader))
    if (!follower) return
    // The leader's answer has to take less time than a flush.
    diskOf(follower).flushes.delay(10 * aiming_ms)
    await wait(random.range(500, 1_500))
    const { managers = [] }: Partial<ClusterStatus> = Object(
      await logs.leader?.get("/drydock/status").catch(() => ({})),
    )
    await crash(follower, true, random)

    const leader = managers.find(({ role, partial }) => role === "leader" && !partial)
    const index = managers.find(({ name, partial }) => name === follower.name && partial)?.lastIndex
    if (leader && index) {
      logs.acknowledged(follower, leader.term, index)
      note("power cut after an acknowledgement", follower)
    }
    await startAgain(follower)
  }

  return [
    { name: "aim at a vote", isAlone: true, play: cutAfterVote },
    { name: "aim at an acknowledgement", weight: 3, isAlone: true, play: cutAfterAcknowledgement },
    { name: "slow flushes", play: delayFlushes },
    { name: "failing flushes", play: failFlushes },
    { name: "power cut", play: (scene) => cutPower([scene.node], scene) },
    { name: "power cut of all managers", isAlone: true, play: (scene) => cutPower(scene.cluster.managers, scene) },
    { name: "aim at a snapshot", isAlone: true, play: (scene) => killInSnapshot(scene.node, scene.node, scene) },
    { name: "aim at a catch-up", isAlone: true, play: killInCatchUp },
  ]
}
