// Turns the lives of containers into the facts that both sides must agree on.
import type { Life } from "./runner.ts"
import type { ServiceName } from "./scenario.ts"
import { stackName } from "./stack-file.ts"

/** A crash loop runs or not depending on the moment, so only `sharing` counts the containers of bad releases. */
export interface ServiceFacts {
  /** Of the containers that run at the end of the step, such as "1 1 2". */
  readonly versions: string
  /** How many nodes run them. */
  readonly nodes: number
  readonly update: string
  /** The fewest and the most containers that ran at once during the step. */
  readonly fewest: number
  readonly most: number
  /** The most containers that had one node's volume mounted at once. */
  readonly sharing?: number
  /** How many nodes' volumes have been mounted since the first deploy. */
  readonly volumes?: number
}

export const isGood = ({ labels }: Life): boolean => labels.release === "good"

export const livesOf = (lives: ReadonlyArray<Life>, service: ServiceName): ReadonlyArray<Life> =>
  lives.filter(({ name }) => name.startsWith(`${stackName}_${service}.`))

/** The facts of a step that began at `since`, and ends now. */
export function factsOf(service: ServiceName, all: ReadonlyArray<Life>, since: number, update: string): ServiceFacts {
  const lives = livesOf(all, service)
  const good = lives.filter(isGood)
  const running = good.filter(({ until }) => until === undefined)
  const counts = countsSince(good, since)
  const facts = {
    versions: running
      .map(({ labels }) => labels.version)
      .sort()
      .join(" "),
    nodes: nodesOf(running).length,
    update,
    fewest: Math.min(...counts),
    most: Math.max(...counts),
  }
  if (service !== "db") return facts

  const onEachNode = nodesOf(lives).map((name) => lives.filter(({ node }) => node === name))
  const sharing = Math.max(0, ...onEachNode.flatMap((own) => countsSince(own, since)))
  return { ...facts, sharing, volumes: nodesOf(good).length }
}

const nodesOf = (lives: ReadonlyArray<Life>): ReadonlyArray<string> => [...new Set(lives.map(({ node }) => node))]

export const changesOf = (lives: ReadonlyArray<Life>): ReadonlyArray<number> =>
  lives.flatMap(({ from, until }) => (until === undefined ? [from] : [from, until]))

/** How many ran at that moment, and after each later start or exit. */
const countsSince = (lives: ReadonlyArray<Life>, since: number): ReadonlyArray<number> =>
  [since, ...changesOf(lives).filter((moment) => moment > since)].map(
    (moment) => lives.filter(({ from, until = Infinity }) => from <= moment && moment < until).length,
  )
