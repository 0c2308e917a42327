import { leaderOf, reachesMajority } from "../cluster/narration.ts"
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
const leader = ({ managers }: Scene): string | undefined =>
  leaderOf(managers.filter((one) => reachesMajority(one, managers)))?.name

const hostsUp = ({ hosts }: Scene): ReadonlyArray<HostView> => hosts.filter(({ isDown }) => !isDown)
const hostNamed = (scene: Scene, name = ""): HostView | undefined => hostsUp(scene).find((host) => host.name === name)
const stateOf = (scene: Scene, name = ""): string | undefined =>
  hostsUp(scene)
    .flatMap(({ tasks }) => tasks)
    .find((task) => task.name === name)?.state
const isComplete = ({ running, wanted }: ServiceView): boolean => running === wanted && wanted > 0

function logsAgree({ managers }: Scene): boolean {
  const ends = new Set(managers.map(({ log, lastIndex }) => `${lastIndex} ${log?.at(-1)?.term}`))
  return ends.size === 1 && managers.every(({ running, cutFrom }) => running && !cutFrom)
}

/** What "Until:" in a lesson may say. */
const sentences: ReadonlyArray<
  readonly [form: RegExp, holds: (now: Evidence, ...words: ReadonlyArray<string>) => boolean]
> = [
  [/^a manager leads$/, (now) => leader(now) !== undefined],
  [/^another manager leads$/, (now) => leader(now) !== undefined && leader(now) !== now.formerLeader],
  [/^nobody leads$/, ({ managers }) => leaderOf(managers) === undefined],
  [/^the leader is cut off$/, (now) => hostNamed(now, leaderOf(now.managers)?.name)?.isIsolated === true],
  [
    /^the losing side has a hollow entry$/,
    ({ managers }) =>
      managers.some(
        (one) =>
          one.running &&
          !reachesMajority(one, managers) &&
          one.lastIndex > Math.max(...managers.filter((other) => other !== one).map(({ lastIndex }) => lastIndex)),
      ),
  ],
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
  [/^(\S+) runs$/, (now, name) => stateOf(now, name) === "running"],
  [/^(\S+) has ended$/, (now, name) => stateOf(now, name) === "exited"],
  [/^no container is left$/, ({ hosts }) => hosts.every(({ isDown, tasks }) => !isDown && tasks.length === 0)],
  [/^you see "(.+)"$/, ({ output }, text = "") => output.includes(text)],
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
