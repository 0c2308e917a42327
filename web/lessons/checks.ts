import { stackNameOf } from "../../core/model/stack.ts"
import { quorumOf } from "../../nodes/protocol/quorum.ts"
import type { ManagerView } from "../../nodes/protocol/status.ts"
import { leaderOf } from "../cluster/narration.ts"
import type { HostView, Scene, ServiceView } from "../simulation/scene.ts"
import { engineSentences } from "./engine-checks.ts"
import type { Evidence, Sentence } from "./evidence.ts"

export type Check = (evidence: Evidence) => boolean

/** One that reaches no majority leads nobody. */
const leader = ({ managers }: Scene): string | undefined => quorumOf({ managers }).leader?.name

const hostsUp = ({ hosts }: Scene): ReadonlyArray<HostView> => hosts.filter(({ isDown }) => !isDown)
const hostNamed = (scene: Scene, name = ""): HostView | undefined => hostsUp(scene).find((host) => host.name === name)
const isComplete = ({ running, wanted }: ServiceView): boolean => running === wanted && wanted > 0

/** But for an entry that is on its way. */
function logsAgree({ managers }: Scene): boolean {
  const head = leaderOf(managers)
  return managers.every(
    ({ running, cutFrom, log, lastIndex }) =>
      head && running && !cutFrom && log?.at(-1)?.term === head.term && lastIndex >= head.lastIndex - 1,
  )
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
  [/^the leader is cut off$/, (now) => hostNamed(now, leaderOf(now.managers)?.name)?.isIsolated === true],
  [/^the losing side has a hollow entry$/, ({ managers }) => managers.some((one) => hasLostEntry(one, managers))],
  [/^all logs agree$/, logsAgree],
  [
    /^there (?:is|are) (\d+) managers?$/,
    ({ managers }, count) => managers.filter(({ running, commit }) => running && commit > 0).length === Number(count),
  ],
  [
    /^there are (\d+) workers$/,
    (now, count) => hostsUp(now).filter(({ kind }) => kind === "worker").length === Number(count),
  ],
  [
    /^(\d+) managers? (?:is|are) down$/,
    ({ managers }, count) => managers.filter(({ running }) => !running).length === Number(count),
  ],
  [/^all machines are up$/, ({ hosts }) => hosts.every(({ isDown }) => !isDown)],
  [/^(\S+) is down$/, ({ hosts }, name) => hosts.some((host) => host.name === name && host.isDown)],
  [
    /^(\S+) is (?:drained|empty)$/,
    (now, name) => hostNamed(now, name)?.availability === "drain" && hostNamed(now, name)?.tasks.length === 0,
  ],
  [
    /^(\S+) runs (\d+) tasks?$/,
    ({ services }, name, count) =>
      services.some((one) => one.name === name && isComplete(one) && one.wanted === Number(count)),
  ],
  [/^all services run$/, ({ services }) => services.length > 0 && services.every(isComplete)],
  [
    /^all services but (\S+) run$/,
    ({ services }, name) => services.every((one) => one.name === name || isComplete(one)),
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
  [
    /^you have listed the nodes$/,
    ({ activity }) => activity.calls.some(({ line, status }) => status === 200 && /^GET \/nodes(\?|$)/.test(line)),
  ],
  [
    /^the swarm has refused to change a service$/,
    ({ activity }) => activity.calls.some(({ line, status }) => status >= 500 && /^\w+ \/services\//.test(line)),
  ],
]

const sentences = [...swarmSentences, ...engineSentences]

/** The check of sentences that are joined by ", and ". Throws if nobody knows how to check one of them. */
export function checkOf(text: string): Check {
  const checks = text.split(", and ").map((sentence): Check => {
    for (const [form, holds] of sentences) {
      const words = form.exec(sentence)?.slice(1)
      if (words) return (evidence) => holds(evidence, ...words)
    }
    throw new Error(`this cannot be checked: ${sentence}`)
  })
  return (evidence) => checks.every((check) => check(evidence))
}
