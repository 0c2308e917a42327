import { type MemberId, none } from "../../../raft/index.ts"
import type { RaftCluster } from "../../raft/cluster.ts"
import type { SimulatedMember } from "../../raft/member.ts"
import { healCore } from "../../raft/settle.ts"
import { quorumOfAll } from "./configurations.ts"
import type { World } from "./world.ts"

/**
 * Limit for an election and a new write after healing, in virtual milliseconds: the slowest messages, and 25 of the
 * longest election timeouts.
 */
const settle_ms_max = 36_000

/** Time until all messages from before the healing have arrived. */
const drained_ms = 6_000

/** Time for which a leader must then stay. */
const steady_ms = 5_000

/** Limit for the last answers to clients. */
const answers_ms_max = 60_000

/**
 * Heals a random quorum while all others are down: it must recover, stay stable and answer its clients. Then the others
 * start and must catch up, and every register can be read. Returns an error message, if any.
 */
export function checkLiveness(world: World): string | undefined {
  const { cluster, clients } = world
  // Start all members, to see the configurations on their disks.
  for (const member of cluster.members) member.start()
  const core = drawCore(world)
  world.log(`heals ${core.join(", ")}; the others are dead`)
  healCore(cluster, core)
  world.healClients()
  const began = cluster.now
  const alone = settle(world, core, "busy")
  if (alone !== undefined) return `the healed quorum ${core.join(", ")}: ${alone}`
  world.figures.elected_ms_max = Math.max(world.figures.elected_ms_max, cluster.now - began)
  for (const client of clients) client.stop()
  const answered = () => clients.every(({ idle }) => idle)
  if (!cluster.runUntil(answered, answers_ms_max)) return `a client has no answer within ${answers_ms_max} ms`
  cluster.runFor(Math.max(0, began + drained_ms - cluster.now))
  const unsteady = settle(world, core, "quiet") ?? checkSteady(world)
  if (unsteady !== undefined) return `the healed quorum ${core.join(", ")}, later: ${unsteady}`
  return checkWhole(world)
}

function checkWhole(world: World): string | undefined {
  const { cluster, clients, plan } = world
  const everybody = cluster.members.filter(({ lost }) => !lost).map(({ id }) => id)
  world.log("heals everybody")
  healCore(cluster, everybody)
  const together = settle(world, everybody, "quiet")
  if (together !== undefined) return `everybody healed: ${together}`
  const reader = clients[0]
  const keys = Math.max(0, ...plan.clients.map(({ keys }) => keys))
  for (let key = 1; reader !== undefined && key <= keys; key++) {
    reader.readOnce(key)
    if (!cluster.runUntil(() => reader.idle, answers_ms_max)) return `register ${key} cannot be read`
  }
  return undefined
}

function drawCore({ configurations, cluster, random }: World): ReadonlyArray<MemberId> {
  const alive = cluster.members.filter(({ lost }) => !lost)
  // A recovering member needs a quorum of the others, so it comes last.
  const rank = (member: SimulatedMember): number => (member.status()?.recovering ? 1 : 0) + random.next()
  const order = alive.map((member) => ({ id: member.id, at: rank(member) })).sort((a, b) => a.at - b.at)
  return quorumOfAll(
    configurations.possible,
    order.map(({ id }) => id),
  )
}

/**
 * Waits until the members of `ids` follow one leader and a new write is committed. `busy`: some may lag behind.
 * `quiet`: no membership change may be left, and all must have the write.
 */
function settle({ cluster }: World, ids: ReadonlyArray<MemberId>, mode: "busy" | "quiet"): string | undefined {
  const agreed = () => followers(cluster, ids, mode) !== undefined
  if (!cluster.runUntil(agreed, settle_ms_max)) return `no leader whom all follow within ${settle_ms_max} ms`
  const leader = cluster.leader()
  if (cluster.propose(leader) === undefined) return "the leader takes no proposal"
  const index = leader?.status()?.lastIndex ?? 0
  const isWritten = ({ state }: SimulatedMember) => (state?.index ?? 0) >= index
  const written = () => {
    const all = followers(cluster, ids, mode)
    return mode === "quiet" ? all?.every(isWritten) === true : all?.some(isWritten) === true
  }
  if (!cluster.runUntil(written, settle_ms_max)) return `a new write is not applied within ${settle_ms_max} ms`
  return undefined
}

function followers(
  cluster: RaftCluster,
  ids: ReadonlyArray<MemberId>,
  mode: "busy" | "quiet",
): ReadonlyArray<SimulatedMember> | undefined {
  const status = cluster.leader()?.status()
  if (status === undefined || status.transferee !== none || status.configurationIndex > status.commit) return undefined
  const { voters, outgoing, learners, joining } = status.configuration
  if (outgoing.length > 0 || !voters.includes(status.id) || (mode === "quiet" && joining.length > 0)) return undefined
  const must = cluster.members.filter(({ id }) => ids.includes(id) && (voters.includes(id) || learners.includes(id)))
  const follows = (member: SimulatedMember) => {
    const { term, leader } = member.status() ?? {}
    return term === status.term && leader === status.id
  }
  return must.every(follows) ? must : undefined
}

/** Whether a member takes itself for a voter and the leader does not. */
function hasOutsider(cluster: RaftCluster): boolean {
  const voters = cluster.leader()?.status()?.configuration.voters ?? []
  return cluster.members.some((member) => {
    const own = member.status()
    return own?.configuration.voters.includes(member.id) === true && !voters.includes(member.id)
  })
}

/**
 * Checks that the leader does not change without faults. With neither pre-vote nor check-quorum it may change, because
 * a member whose addition was taken back asks for votes for ever (dissertation, §4.2.3).
 */
function checkSteady({ cluster, plan }: World): string | undefined {
  const { preVote, checkQuorum } = plan.behaviour
  if (!preVote && !checkQuorum && hasOutsider(cluster)) return undefined
  const leader = cluster.leader()
  const term = leader?.status()?.term
  cluster.runFor(steady_ms)
  const later = cluster.leader()
  if (later === leader && later?.status()?.term === term) return undefined
  return `member ${leader?.id} led term ${term}; ${steady_ms} ms later member ${later?.id} leads term ${later?.status()?.term}`
}
