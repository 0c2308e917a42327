import { Random } from "../../../core/random.ts"
import { messageOf } from "../../../core/thrown.ts"
import { OrchestrationViolation } from "../../../sim/chaos/cluster/observation.ts"
import type { ChaosSuite, Run } from "../../../sim/chaos/suite.ts"
import { type IncidentName, incidents } from "./incidents.ts"
import { firstStep, linesAbout, type View } from "./operator.ts"
import { type CheckName, Referee } from "./referee.ts"
import { type Layout, Scene } from "./scene.ts"

export interface AdvicePlan extends Layout {
  readonly seed: number
  readonly steps: ReadonlyArray<IncidentName>
  /** Where the operator reads the advice. */
  readonly view: View
  /** How long the last incident lasts before the operator looks. */
  readonly delay: "1m" | "10m"
  /** The checks that may fail. Default: all. */
  readonly checks?: ReadonlyArray<CheckName>
}

interface Figures {
  readonly incidents: number
  readonly followed: number
}

type Log = (line: string) => void

export const incidentNames = Object.keys(incidents) as ReadonlyArray<IncidentName>

/** How often the operator looks at the stacks. That is enough for two incidents, and for a slow crash loop to show. */
const rounds_max = 12

/** Tests Drydock's advice by following it. */
export const adviceSuite: ChaosSuite<AdvicePlan, Figures> = {
  script: "chaos advice",
  draw: drawPlan,
  play,
  describe: ({ steps, view, delay, hasOldCopies, hasBackups }) => [
    `  ${hasOldCopies ? "with" : "without"} old copies, ${hasBackups ? "with" : "without"} backups`,
    ...steps.map((step) => `  ${step}`),
    `  after ${delay}, the operator reads ${view === "why" ? "why" : "the screen"}`,
  ],
  summarize(runs) {
    const sum = (name: keyof Figures): number => runs.reduce((all, run) => all + run[name], 0)
    return [`clusters ${runs.length}, incidents ${sum("incidents")}, advice followed ${sum("followed")}`]
  },
}

/** Consecutive seeds go through all incidents. Every other pass adds a second one. */
function drawPlan(seed: number): AdvicePlan {
  const random = new Random(`advice ${seed}`)
  const first = incidentNames.filter((_, index) => index === seed % incidentNames.length)
  const hasSecond = Math.floor(seed / incidentNames.length) % 2 === 1
  const second = hasSecond ? random.pick(incidentNames.filter((name) => !first.includes(name))) : undefined
  return {
    seed,
    steps: second ? [...first, second] : first,
    view: random.chance(0.7) ? "why" : "screen",
    delay: random.chance(0.5) ? "1m" : "10m",
    hasOldCopies: random.chance(0.5),
    hasBackups: random.chance(0.5),
    timeout_s: random.pick([0, 0, 20]) ?? 0,
  }
}

function play(plan: AdvicePlan, options?: { readonly log: (at_ms: number, line: string) => void }): Run<Figures> {
  const scene = new Scene(plan.seed, plan)
  const { cluster } = scene
  const start = cluster.now
  const referee = new Referee(scene, plan.checks)
  const log: Log = (line) => options?.log(cluster.now - start, line)
  let followed = 0
  const figures = (): Figures => ({ incidents: plan.steps.length, followed })

  try {
    for (const [index, name] of plan.steps.entries()) {
      log(name)
      incidents[name](scene)
      cluster.run(index === plan.steps.length - 1 ? plan.delay : "1m")
    }
    for (let round = 0; round < rounds_max && !referee.services.every((name) => referee.works(name)); round++) {
      if (followAdvice(scene, referee, plan, log)) followed++
      else cluster.run("1m")
    }
    checkEnd(scene, referee)
    cluster.run("10m")
    checkEnd(scene, referee)
    return { failure: undefined, figures: figures() }
  } catch (error) {
    const kind = error instanceof OrchestrationViolation ? error.checker : "error"
    return { failure: { kind, at_ms: cluster.now - start, what: messageOf(error) }, figures: figures() }
  }
}

/** Asks about each service that does not work, until there is advice to follow. Returns whether there was. */
function followAdvice(scene: Scene, referee: Referee, { view, seed }: AdvicePlan, log: Log): boolean {
  referee.checkStarts()
  const broken = referee.services.filter((name) => !referee.works(name))
  for (const service of seed % 2 === 0 ? broken : broken.toReversed()) {
    const lines = linesAbout(scene, view, service)
    for (const line of [`$ ${view} ${service}`, ...lines]) log(line)
    referee.read(service, lines)
    const step = firstStep(scene, service, lines)
    if (step === undefined) continue

    log(`the operator follows: ${step.line.trim()}`)
    try {
      step.follow()
    } catch (error) {
      referee.fail("works", `"${step.line}" fails: ${messageOf(error).split("\n")[0]}`)
    }
    scene.cluster.run("1m")
    referee.followed(service, step, linesAbout(scene, view, service))
    return true
  }
  return false
}

function checkEnd(scene: Scene, referee: Referee): void {
  referee.checkStarts()
  const broken = referee.services.find((name) => !referee.works(name))
  if (broken) referee.fail("works", `${broken} does not work: ${linesAbout(scene, "why", broken).join("\n")}`)
  else for (const stack of ["shop", "blog"]) referee.checkSilence(stack)
}
