import { quorumOf } from "../../nodes/protocol/quorum.ts"
import type { ManagerView } from "../../nodes/protocol/status.ts"
import { leaderOf } from "../cluster/narration.ts"
import type { HostView, Scene, ServiceView } from "../simulation/scene.ts"

/** What a step is judged by. */
export interface Evidence extends Scene {
  /** Who led, or believed so, when the step began. */
  readonly formerLeader: string | undefined
  /** Of the commands that were typed in the step. */
  readonly output: string
}

export type Check = (evidence: Evidence) => boolean

/** One that reaches no majority leads nobody. */
const leader = ({ managers }: Scene): string | undefined => quorumOf({ managers }).leader?.name

const hostsUp = ({ hosts }: Scene): ReadonlyArray<HostView> => hosts.filter(({ isDown }) => !isDown)
const hostNamed = (scene: Scene, name = ""): HostView | undefined => hostsUp(scene).find((host) => host.name === name)
const stateOf = (scene: Scene, name = ""): string | undefined =>
  hostsUp(scene)
    .flatMap(({ tasks }) => tasks)
    .find((task) => task.name === name)?.state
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

/** What "Until:" in a lesson may say. */
const sentences: ReadonlyArray<
  readonly [form: RegExp, holds: (now: Evidence, ...words: ReadonlyArray<string>) => boolean]
> = [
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
    /^there are (\d+) nodes$/,
    (now, count) => hostsUp(now).filter(({ kind }) => kind !== "outside").length === Number(count),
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
  [/^(\S+) runs$/, (now, name) => stateOf(now, name) === "running"],
  [/^(\S+) has ended$/, (now, name) => stateOf(now, name) === "exited"],
  [/^no container is left$/, ({ hosts }) => hosts.every(({ isDown, tasks }) => !isDown && tasks.length === 0)],
  [/^you see "(.+)"$/, ({ output }, text = "") => output.includes(text)],
  [/^you see more than 0 (\w+)$/, ({ output }, word) => new RegExp(`\\b[1-9]\\d* ${word}`).test(output)],
]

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
