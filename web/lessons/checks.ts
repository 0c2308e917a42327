import { repositoryOf } from "../../core/image-name.ts"
import { stackNameOf } from "../../core/model/stack.ts"
import { quorumOf } from "../../nodes/protocol/quorum.ts"
import type { ManagerView } from "../../nodes/protocol/status.ts"
import { leaderOf } from "../cluster/narration.ts"
import type { HostView, Scene, ServiceView } from "../simulation/scene.ts"
import { engineSentences } from "./engine-checks.ts"
import type { Evidence, Matcher, Sentence } from "./evidence.ts"
import { pastSentences } from "./past-checks.ts"

/** One that reaches no majority leads nobody. */
const leader = ({ managers }: Scene): string | undefined => quorumOf({ managers }).leader?.name

const hostsUp = ({ hosts }: Scene): ReadonlyArray<HostView> => hosts.filter(({ isDown }) => !isDown)
const hostNamed = (scene: Scene, name = ""): HostView | undefined => hostsUp(scene).find((host) => host.name === name)
const isComplete = ({ done, desired }: ServiceView): boolean => done === desired && desired > 0

/** But for an entry that is on its way. */
function logsAgree({ managers }: Scene): boolean {
  const head = leaderOf(managers)
  return managers.every(
    ({ running, cutFrom, log, lastIndex }) =>
      head && running && !cutFrom && log?.at(-1)?.term === head.term && lastIndex >= head.lastIndex - 1,
  )
}

/** From the other managers. It may still reach workers. */
function leaderIsCutOff({ managers }: Scene): boolean {
  const head = leaderOf(managers)
  return head !== undefined && managers.every((other) => other === head || head.cutFrom?.includes(other.name))
}

/** Whether it reaches no majority, and its last entry is in no other log. */
function hasLostEntry(manager: ManagerView, managers: ReadonlyArray<ManagerView>): boolean {
  const { running, lastIndex, commit, log } = manager
  const isCopy = (other: ManagerView): boolean =>
    other !== manager && (other.log ?? []).some(({ index, term }) => index === lastIndex && term === log?.at(-1)?.term)
  return running && !quorumOf({ managers }).able.includes(manager) && lastIndex > commit && !managers.some(isCopy)
}

const specsOf = ({ world }: Evidence) => Array.from(world.bestStore()?.all("services") ?? [], ({ Spec }) => Spec)

/** Whether a stack has services, and all of them are complete. */
function stackRuns(now: Evidence, stack = ""): boolean {
  const own = specsOf(now).filter((spec) => stackNameOf(spec) === stack)
  return own.length > 0 && own.every(({ Name }) => now.services.some((one) => one.name === Name && isComplete(one)))
}

/** The sentences about a swarm and its hosts. */
const swarmSentences: ReadonlyArray<Sentence> = [
  [/^(?:a manager leads|the winning side has a leader)$/, (now) => leader(now) !== undefined],
  [/^another manager leads$/, (now) => leader(now) !== undefined && leader(now) !== now.formerLeader],
  [/^nobody leads$/, ({ managers }) => leaderOf(managers) === undefined],
  [/^the leader is cut off$/, leaderIsCutOff],
  [/^the losing side has a hollow entry$/, ({ managers }) => managers.some((one) => hasLostEntry(one, managers))],
  [/^all logs agree$/, logsAgree],
  [
    /^there (?:is|are) (\d+) managers?$/,
    // Managers of separate swarms do not add up.
    ({ managers }, count) =>
      managers.filter(({ running, commit, voters }) => running && commit > 0 && voters?.length === Number(count))
        .length === Number(count),
  ],
  [
    /^there are (\d+) workers$/,
    (now, count) => hostsUp(now).filter(({ kind }) => kind === "worker").length === Number(count),
  ],
  [
    /^(\d+) managers? (?:is|are) down$/,
    ({ managers }, count) => managers.filter(({ running }) => !running).length === Number(count),
  ],
  [/^all managers are up$/, ({ managers }) => managers.every(({ running }) => running)],
  [/^(\S+) is down$/, ({ hosts }, name) => hosts.some((host) => host.name === name && host.isDown)],
  [
    /^(\S+) is (?:drained|empty)$/,
    (now, name) => hostNamed(now, name)?.availability === "drain" && hostNamed(now, name)?.tasks.length === 0,
  ],
  [
    /^(\S+) runs (\d+) tasks?$/,
    ({ services }, name, count) =>
      services.some((one) => one.name === name && isComplete(one) && one.desired === Number(count)),
  ],
  [/^all services run$/, ({ services }) => services.length > 0 && services.every(isComplete)],
  [
    /^all services but (\S+) run$/,
    ({ services }, name) => services.every((one) => one.name === name || isComplete(one)),
  ],
  [
    /^the service (\S+) has the image (\S+)$/,
    ({ services }, name, image = "") =>
      services.some((one) => one.name === name && repositoryOf(one.image) === repositoryOf(image)),
  ],
  [/^the stack (\S+) runs$/, stackRuns],
  [
    /^the service (\S+) publishes port (\d+)$/,
    (now, name, port) =>
      specsOf(now).some(
        ({ Name, EndpointSpec }) =>
          Name === name && EndpointSpec?.Ports?.some((one) => one.PublishedPort === Number(port)),
      ),
  ],
  [
    /^the swarm has a network (\S+)$/,
    ({ world }, name) => [...(world.bestStore()?.all("networks") ?? [])].some(({ Spec }) => Spec.Name === name),
  ],
]

const sentences = [...swarmSentences, ...engineSentences]

/** What a goal asks for. */
export interface Checks {
  readonly present: ReadonlyArray<(now: Evidence) => boolean>
  /** By sentence. */
  readonly past: ReadonlyMap<string, ReadonlyArray<Matcher>>
}

/** The checks of sentences that are joined by ", and ". Throws if nobody knows how to check one of them. */
export function checksOf(text: string): Checks {
  const present: Array<(now: Evidence) => boolean> = []
  const past = new Map<string, ReadonlyArray<Matcher>>()
  for (const sentence of text.split(", and ")) {
    const wordsIn = (form: RegExp): ReadonlyArray<string> => form.exec(sentence)?.slice(1) ?? []
    const state = sentences.find(([form]) => form.test(sentence))
    const happened = pastSentences.find(([form]) => form.test(sentence))
    if (state) present.push((now) => state[1](now, ...wordsIn(state[0])))
    else if (happened) past.set(sentence, happened[1](...wordsIn(happened[0])))
    else throw new Error(`this cannot be checked: ${sentence}`)
  }
  return { present, past }
}
