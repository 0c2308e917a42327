import { quorumOf, reachedBy } from "../../nodes/protocol/quorum.ts"
import type { ManagerView } from "../../nodes/protocol/status.ts"
import type { Scene } from "../simulation/scene.ts"

/** Who leads in the highest term: an old leader that is cut off may still believe that it does. */
export const leaderOf = (managers: ReadonlyArray<ManagerView>): ManagerView | undefined =>
  managers.filter(({ role }) => role === "leader").sort((a, b) => b.term - a.term)[0]

const counted = (count: number, noun: string): string => `${count || "no"} ${noun}${count === 1 ? "" : "s"}`

/** What the cluster is doing at this moment, and why, in a sentence or two. `welcomes`: for someone who has just arrived. */
export function narration(scene: Scene, welcomes = false): string {
  const { managers, hosts } = scene
  if (managers.length === 0) {
    const containers = hosts.flatMap(({ tasks }) => tasks).filter(({ state }) => state === "running")
    return `${counted(hosts.length, "machine")} with Docker, ${counted(containers.length, "running container")}, and no swarm.`
  }
  const { able, leader, isLost, reachable, managers: voters } = quorumOf(scene)
  if (isLost)
    return `Quorum lost: ${reachable} of ${counted(voters, "manager")} reachable. Nothing can be changed, but containers keep running.`
  const deposed = managers.find((manager) => manager.role === "leader" && manager !== leader)
  if (leader && deposed)
    return `${leader.name} is the leader of term ${leader.term}. ${deposed.name} still believes that it leads, but cannot commit anything.`
  const welcome = `This is a Docker Swarm of ${counted(hosts.length, "machine")}, simulated in your browser.`
  if (leader) {
    const concern = concernOf(leader, scene)
    if (welcomes && concern === undefined) return `${welcome} ${missingTasks(scene) ?? `${leader.name} is its leader.`}`
    // A real follower may know who leads, and nothing more about it.
    const term = leader.term === 0 ? "" : ` of term ${leader.term}`
    const calm =
      voters === 1
        ? "As the only manager, it is a majority by itself."
        : "While its heartbeats arrive, no other manager starts an election."
    return `${leader.name} is the leader${term}. ${concern ?? missingTasks(scene) ?? calm}`
  }
  if (welcomes && managers.every(({ running, term }) => running && term === 0)) return `${welcome} It is starting.`
  const candidate = able.find(({ role }) => role === "candidate")
  if (candidate)
    return `${candidate.name} asks for votes in term ${candidate.term}. It needs ${Math.floor(voters / 2) + 1}, including its own.`
  const asking = able.find(({ role }) => role === "pre-candidate")
  if (asking) return `${asking.name} has stopped hearing from a leader, and asks whether the others would vote for it.`
  if (deposed) return `${deposed.name} still believes that it leads, but has no majority, so it cannot commit anything.`
  return "There is no leader. The manager whose election timer runs out first will ask for votes."
}

/** What Raft is doing in slow motion, or which host is lost. Undefined if neither. */
function concernOf(leader: ManagerView, scene: Scene): string | undefined {
  const { managers, hosts, speed, isSlow } = scene
  // At full speed these last for milliseconds: the sentence would only flicker.
  if (isSlow || speed === 0) {
    if (leader.lastIndex > leader.commit) return `Entry ${leader.lastIndex} is committed as soon as a majority has it.`
    const behind = reachedBy(leader, managers).find(({ commit }) => commit < leader.commit)
    if (behind) return `It is bringing the log of ${behind.name} up to date.`
  }
  const lost = hosts.find(({ isDown, isIsolated }) => isDown || isIsolated)
  if (lost === undefined) return undefined
  const loss = `${lost.name} is ${lost.isDown ? "down" : "cut off"}`
  return missingTasks(scene)
    ? `${loss}, and some tasks are not running.`
    : `${loss}, and the others continue without it.`
}

function missingTasks({ services }: Scene): string | undefined {
  const [first, ...others] = services.filter(({ level, done, desired }) => level !== "good" && done < desired)
  if (first === undefined) return undefined
  return others.length === 0
    ? `${first.name} has ${first.done} of ${counted(first.desired, "task")} running.`
    : `Tasks are not running yet in ${others.length + 1} services.`
}
