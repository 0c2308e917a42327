import type { ManagerView } from "../../nodes/protocol/status.ts"
import type { Scene } from "../simulation/scene.ts"

/** Who leads in the highest term: an old leader that is cut off may still believe that it does. */
export const leaderOf = (managers: ReadonlyArray<ManagerView>): ManagerView | undefined =>
  managers.filter(({ role }) => role === "leader").sort((a, b) => b.term - a.term)[0]

/** The managers that are up and that one of them reaches, itself too. */
export const reachedBy = (
  { cutFrom = [] }: ManagerView,
  managers: ReadonlyArray<ManagerView>,
): ReadonlyArray<ManagerView> => managers.filter(({ name, running }) => running && !cutFrom.includes(name))

export const reachesMajority = (manager: ManagerView, managers: ReadonlyArray<ManagerView>): boolean =>
  manager.running && reachedBy(manager, managers).length * 2 > managers.length

const counted = (count: number, noun: string): string => `${count || "no"} ${noun}${count === 1 ? "" : "s"}`

/** What the cluster is about at this moment, and why, in a sentence or two. */
export function narration(scene: Scene): string {
  const { managers, hosts } = scene
  if (managers.length === 0) {
    const containers = hosts.flatMap(({ tasks }) => tasks).filter(({ state }) => state === "running")
    return `${counted(hosts.length, "machine")} with Docker, ${counted(containers.length, "running container")}, and no swarm.`
  }
  const able = managers.filter((manager) => reachesMajority(manager, managers))
  const down = managers.filter(({ running }) => !running).length
  if (able.length === 0) {
    const cause =
      down * 2 >= managers.length
        ? `${down} of ${managers.length} managers ${down === 1 ? "is" : "are"} down`
        : "The managers are cut off from each other"
    return `${cause}. Without a majority nothing can be changed, but containers go on running.`
  }
  const leader = leaderOf(able)
  const deposed = managers.find((manager) => manager.role === "leader" && manager !== leader)
  if (leader && deposed)
    return `${leader.name} leads term ${leader.term}. ${deposed.name} still believes that it leads, but can commit nothing.`
  // A real follower may know who leads, and nothing more of it.
  if (leader)
    return `${leader.name} leads${leader.term === 0 ? "" : ` term ${leader.term}`}. ${concernOf(leader, scene)}`
  const candidate = able.find(({ role }) => role === "candidate")
  if (candidate)
    return `${candidate.name} asks for votes in term ${candidate.term}. It needs ${Math.floor(managers.length / 2) + 1}, with its own.`
  const asking = able.find(({ role }) => role === "pre-candidate")
  if (asking)
    return `The ring of ${asking.name} has run out. Before it begins a term, it asks whether it would be elected.`
  if (deposed)
    return `${deposed.name} still believes that it leads, but reaches no majority. What it writes stays hollow.`
  return "Nobody leads. The manager whose ring runs out first will stand for election."
}

function concernOf(leader: ManagerView, { managers, hosts, services, speed, isSlow }: Scene): string {
  // At full pace these last for milliseconds: the sentence would only flicker.
  if (isSlow || speed === 0) {
    if (leader.lastIndex > leader.commit) return `Entry ${leader.lastIndex} is committed as soon as a majority has it.`
    const behind = reachedBy(leader, managers).find(({ commit }) => commit < leader.commit)
    if (behind) return `It brings the log of ${behind.name} in line with its own.`
  }
  const lost = hosts.find(({ isDown, isIsolated }) => isDown || isIsolated)
  const loss = lost && `${lost.name} is ${lost.isDown ? "down" : "cut off"}`
  const missing = services.reduce((sum, { running, wanted }) => sum + Math.max(0, wanted - running), 0)
  if (missing > 0) return loss ? `${loss}, and some tasks do not run.` : "Not all tasks that were asked for run yet."
  return loss
    ? `${loss}, and the others go on without it.`
    : managers.length === 1
      ? "It is the only manager, and a majority by itself."
      : "Its heartbeats fill the rings, so nobody calls an election."
}
