import { expect } from "vitest"
import { Random } from "../../../../core/random.ts"
import { commandsIn, type Frame, firstFrame, names } from "./frame.ts"
import type { Fault, Kind } from "./kind.ts"
import { nodeKinds } from "./node-kinds.ts"
import { serviceKinds } from "./service-kinds.ts"
import { type Survey, SurveyedShop } from "./surveyed-shop.ts"

/** In the order of injection: an operator's mistakes need managers that still work. */
export const kinds = [...serviceKinds, ...nodeKinds]

/** Long enough for a node to be marked as down, and for a few rounds of a crash loop. */
const settling = "45s"

/** Consecutive seeds deal from a shuffled deck, so that every kind has its turn. A quarter get a second fault. */
export function draw(seed: number): ReadonlyArray<Kind> {
  const shuffling = new Random(`deck ${Math.floor(seed / kinds.length)}`)
  const deck = kinds.map((kind) => ({ kind, place: shuffling.next() })).sort((a, b) => a.place - b.place)
  const first = deck[seed % kinds.length]?.kind

  const random = new Random(`second ${seed}`)
  const others = kinds.filter((kind) => kind !== first && (kind.needs === undefined || kind.needs !== first?.needs))
  const second = random.chance(0.25) ? random.pick(others) : undefined
  return kinds.filter((kind) => kind === first || kind === second)
}

export interface Attempt {
  readonly command: string
  readonly output: string
  readonly hasRepaired: boolean
  readonly harm: ReadonlyArray<string>
}

export interface Verdict {
  readonly frame: Frame
  /** The frame names the cause of every fault. */
  readonly isNamed: boolean
  readonly attempts: ReadonlyArray<Attempt>
}

async function inject(shop: SurveyedShop, drawn: ReadonlyArray<Kind>, random: Random): Promise<ReadonlyArray<Fault>> {
  const faults: Array<Fault> = []
  const offset = random.int(2)
  for (const [index, kind] of drawn.entries()) {
    faults.push(await kind.inject({ shop, random, victim: (index + offset) % 2 === 0 ? "web" : "api" }))
    shop.cluster.run(settling)
  }
  return faults
}

/** Runs a command. It has repaired if it has ended a fault and, after the last of them, the whole shop works. */
export async function attempt(shop: SurveyedShop, faults: ReadonlyArray<Fault>, command: string): Promise<Attempt> {
  const before = shop.survey()
  const lasting = faults.filter((fault) => !fault.isRepaired(before))
  const { text: output } = await shop.type(command)
  shop.cluster.run(settling)

  const after = shop.survey()
  const left = faults.filter((fault) => !fault.isRepaired(after))
  const harm = [
    ...[...before.working].filter((name) => !after.working.has(name)).map((name) => `${name} has stopped working`),
    ...(before.hasData && !after.hasData ? ["the database has lost its orders"] : []),
    ...(before.hasLeader && !after.hasLeader ? ["the cluster has lost its leader"] : []),
  ]
  const hasHelped = left.length < lasting.length && (left.length > 0 || isWell(shop, after))
  return { command, output, hasRepaired: hasHelped && harm.length === 0, harm }
}

const isWell = ({ cluster }: SurveyedShop, { working, hasData, hasLeader }: Survey): boolean =>
  hasLeader && hasData && cluster.services().every(({ Spec }) => working.has(Spec.Name))

/** Breaks a healthy shop, reads the screen, and follows its advice. Throws only if the incident itself is unsound. */
export async function runIncident(seed: number): Promise<Verdict> {
  const shop = await SurveyedShop.open(`incident ${seed}`)
  shop.cluster.run("1m")
  expect(isWell(shop, shop.survey()), "the shop works at first").toBe(true)
  const healthy = await firstFrame(shop)

  const faults = await inject(shop, draw(seed), new Random(seed))
  const broken = shop.survey()
  const frame = await firstFrame(shop)
  expect(broken.hasData, "no fault destroys the data").toBe(true)
  for (const { facts, isRepaired } of faults) {
    expect(isRepaired(broken), `${facts} has broken nothing:\n${frame.join("\n")}`).toBe(false)
    expect(names(healthy, facts), `a healthy frame has ${facts}:\n${healthy.join("\n")}`).toBe(false)
  }

  // The operator takes the first offer, and looks again if there is a second fault.
  const attempts: Array<Attempt> = []
  while (attempts.length < faults.length) {
    const offers = commandsIn(attempts.length === 0 ? frame : await firstFrame(shop))
    const offer = offers.find((offer) => attempts.every(({ command }) => command !== offer))
    if (offer === undefined) break
    attempts.push(await attempt(shop, faults, offer))
  }
  return { frame, isNamed: faults.every(({ facts }) => names(frame, facts)), attempts }
}
