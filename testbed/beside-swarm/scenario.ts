// Generates scenarios, as plain data: a small stack on three nodes, and what people and machines then do to it.
import { Random } from "../../core/random.ts"

export type ServiceName = "web" | "db"

export interface Service {
  readonly replicas: number | "global"
  /** Two nodes have the label `app`, and one of them also `disk`. The first leader has neither. */
  readonly needs: "app" | "disk" | "nothing"
  readonly order: "stop-first" | "start-first"
  readonly parallelism: number
  readonly delay_s: number
  readonly onFailure: "pause" | "rollback" | "continue"
  readonly hasHealthCheck: boolean
  /** It ignores SIGTERM, and so runs until its grace period ends. */
  readonly stopsSlowly: boolean
  /** How long the containers of a crashing release run. Default: a second. */
  readonly crashesAfter_s?: number
}

/** "refused" changes the service's mode, which no manager accepts. */
export type Release = "good" | "crashing" | "unhealthy" | "missing image" | "refused"

/** What can happen to a node until the act "restore". */
export type Condition = "drain" | "pause" | "unlabel" | "cut" | "stop engine"

export type Act =
  /** Without releases, it deploys the same file again. */
  | { readonly do: "deploy"; readonly releases: Partial<Record<ServiceName, Release>> }
  | { readonly do: "scale"; readonly service: ServiceName; readonly replicas: number }
  | { readonly do: "remove stack" }
  /** `node`: the first leader, or the node that runs the first replica of a service. */
  | { readonly do: Condition; readonly node: ServiceName | "leader" }
  | { readonly do: "restore" }

/** Its acts are a second apart. Then the cluster settles, and is observed. */
export type Step = ReadonlyArray<Act>

export interface Scenario {
  /** Also its seed. "2.7" is the seventh of the second sample. */
  readonly name: string
  /** The other nodes are workers. */
  readonly managers: 1 | 3
  /** `db` mounts a volume. */
  readonly services: { readonly web: Service; readonly db?: Service }
  /** They follow the first deploy. */
  readonly steps: ReadonlyArray<Step>
}

/** A release that crashes after the monitor period, in an update whose delay is longer than that period. */
const lateCrash = (name: string, replicas: number, delay_s: number, crashesAfter_s: number): Scenario => ({
  name,
  managers: 1,
  services: {
    web: {
      replicas,
      needs: "nothing",
      order: "stop-first",
      parallelism: 1,
      delay_s,
      onFailure: "rollback",
      hasHealthCheck: false,
      stopsSlowly: false,
      crashesAfter_s,
    },
  },
  steps: [[{ do: "deploy", releases: { web: "crashing" } }]],
})

/** Sample 0 is written by hand. */
export const lateCrashes = [lateCrash("0.1", 1, 10, 7), lateCrash("0.2", 1, 10, 15), lateCrash("0.3", 2, 30, 20)]

export function drawScenario(name: string): Scenario {
  const written = lateCrashes.find((scenario) => scenario.name === name)
  if (written) return written

  const random = new Random(name)
  const managers = random.chance(0.2) ? 3 : 1
  const services = { web: drawWeb(random), ...(random.chance(0.5) && { db: drawDatabase(random) }) }

  const steps: Array<Step> = []
  while (steps.length < 2) {
    const draw = random.chance(0.5) ? drawChanges : drawCondition
    steps.push(...draw(random, services))
  }
  return { name, managers, services, steps }
}

const oneOf = <const A extends readonly [unknown, ...Array<unknown>]>(random: Random, ...choices: A): A[number] =>
  random.pick(choices)

const drawWeb = (random: Random): Service => ({
  replicas: oneOf(random, 1, 2, 2, 3, 3, 4, "global"),
  needs: oneOf(random, "app", "nothing"),
  order: oneOf(random, "stop-first", "start-first"),
  parallelism: oneOf(random, 1, 1, 2),
  delay_s: oneOf(random, 0, 4),
  onFailure: oneOf(random, "pause", "pause", "rollback", "rollback", "continue"),
  hasHealthCheck: random.chance(0.5),
  stopsSlowly: random.chance(0.3),
})

const drawDatabase = (random: Random): Service => ({
  replicas: 1,
  needs: oneOf(random, "disk", "disk", "app"),
  order: oneOf(random, "stop-first", "stop-first", "stop-first", "start-first"),
  parallelism: 1,
  delay_s: 0,
  onFailure: oneOf(random, "pause", "rollback"),
  hasHealthCheck: random.chance(0.5),
  stopsSlowly: random.chance(0.7),
})

type Services = Scenario["services"]

const drawService = (random: Random, { db }: Services): ServiceName => (db && random.chance(0.4) ? "db" : "web")

const deploy = (service: ServiceName, release: Release): Act => ({ do: "deploy", releases: { [service]: release } })
const deployAgain: Act = { do: "deploy", releases: {} }

/** What an operator does to the stack. */
function drawChanges(random: Random, services: Services): ReadonlyArray<Step> {
  const service = drawService(random, services)
  const good = deploy(service, "good")
  const bad = deploy(service, oneOf(random, "crashing", "unhealthy", "missing image"))
  const scale = (replicas: number): Act => ({ do: "scale", service, replicas })

  const choices: Array<ReadonlyArray<Step>> = [
    [[good]],
    [[good, good]],
    [[bad]],
    [[bad], [deployAgain]],
    [[bad], [good]],
    [[{ do: "remove stack" }, deployAgain]],
  ]
  if (services[service]?.replicas !== "global") choices.push([[scale(0), scale(1)]])
  if (service === "web" && services.web.replicas !== "global") choices.push([[scale(random.range(1, 5))]])
  if (service === "db") choices.push([[{ do: "deploy", releases: { web: "good", db: "refused" } }]])
  return random.pick(choices) ?? []
}

/** A node's condition from its beginning to its end, perhaps with a deploy just before it or during it. */
function drawCondition(random: Random, services: Services): ReadonlyArray<Step> {
  const condition = oneOf(random, "drain", "pause", "unlabel", "cut", "cut", "stop engine", "stop engine")
  const isFault = condition === "cut" || condition === "stop engine"
  const node = isFault && random.chance(0.25) ? "leader" : drawService(random, services)
  const begin: Act = { do: condition, node }
  const good = deploy(drawService(random, services), "good")
  const restore: Step = [{ do: "restore" }]

  // Pause does nothing to the tasks that run.
  if (condition === "pause") return [[begin, good], restore]
  return oneOf(random, [[begin], restore], [[begin], restore], [[begin], [good], restore], [[good, begin], restore])
}
