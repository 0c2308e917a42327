// What users may expect of releases. The model knows what it has deployed, and what containers and requests have shown.

import fc from "fast-check"
import { expect } from "vitest"
import { bystander, kinds, servicesOf, type Version, VersionedShop } from "./versions.ts"

const disturbances = ["nothing", "leader hands over", "leader crashes", "scale", "change db by hand"] as const

interface Circumstances {
  readonly meanwhile: (typeof disturbances)[number]
  readonly after_s: number
  /** Whether the next step waits until all is quiet. */
  readonly settles: boolean
}

interface Deploy extends Required<Omit<Version, "check">>, Circumstances {
  readonly do: "deploy"
  readonly client: "waits" | "detaches" | "is killed"
}

export type Step = Deploy | (Circumstances & { readonly do: "roll back" })

const circumstances = {
  meanwhile: fc.constantFrom(...disturbances),
  after_s: fc.integer({ min: 1, max: 12 }),
  settles: fc.boolean(),
}

const deploys = fc.record({
  do: fc.constant("deploy"),
  kind: fc.constantFrom("good", ...kinds),
  faulty: fc.constantFrom("web", "worker"),
  harmsBystander: fc.boolean(),
  isLenient: fc.boolean(),
  migration_s: fc.constantFrom(0, 20),
  failure_action: fc.constantFrom("rollback", "rollback", "rollback", "pause"),
  client: fc.constantFrom("waits", "waits", "detaches", "is killed"),
  ...circumstances,
})

export const sequences: fc.Arbitrary<ReadonlyArray<Step>> = fc.array(
  fc.oneof({ arbitrary: deploys, weight: 3 }, fc.record({ do: fc.constant("roll back"), ...circumstances })),
  { minLength: 1, maxLength: 6, size: "max" },
)

export const checks = fc.constantFrom("none", "script", "watching")

const timeout = ["--timeout", "90s"]
/** Enough for the timeout and a rollback, or for three late crashes. */
const settle_s = 170

/** The crash of an unchanged service alone undoes nothing, so it is drawn only beside a fault that does. */
const hasTwoFaults = ({ harmsBystander, kind, failure_action }: Deploy): boolean =>
  harmsBystander && failure_action === "rollback" && kind !== "good" && kind !== "late-crashing"

class Killed extends Error {}

export class Model {
  readonly #shop: VersionedShop
  readonly #deployed = new Map<number, Version>([[1, {}]])
  /** Versions that all services have run at once, and that have answered a request. */
  readonly #served = new Set<number>()
  /** Versions that were left to crash again and again. */
  readonly #looping = new Set<number>()
  /** The last deploy, unless a user has rolled back since. */
  #last: Deploy | undefined
  /** That of all versions. */
  #check: NonNullable<Version["check"]> = "none"
  #unchanged: object = {}
  #isSettled = false
  #seconds = 0
  readonly #agenda: Array<{ readonly at: number; readonly act: () => void }> = []

  constructor(seed: number) {
    this.#shop = new VersionedShop({ seed: String(seed), managers: 3, workers: 1 })
    this.#shop.parts = { sleep: async () => this.#pass(2) }
  }

  async check(steps: ReadonlyArray<Step>, isLenient: boolean, check: NonNullable<Version["check"]>): Promise<void> {
    // Only a check can find such a fault.
    const needsCheck = steps.some((step) => step.do === "deploy" && step.kind === "failing check")
    this.#check = check === "none" && needsCheck ? "script" : check
    if (steps.some((step) => step.do === "deploy" && hasTwoFaults(step))) this.#unchanged = { bystander }
    this.#shop.save({ ...servicesOf(1, { isLenient, check: this.#check }), ...this.#unchanged })
    await this.#shop.deploys(0)
    this.#shop.cluster.act({ do: "transfer" })
    this.#pass(2)

    for (const step of steps) {
      this.#schedule(step.after_s, () => this.#disturb(step))
      const end = this.#seconds + step.after_s + 6
      if (step.do === "deploy") await this.#deploy(step)
      else await this.#rollBack()
      this.#pass(end - this.#seconds)
      if (step.settles || step === steps.at(-1)) await this.#settle()
    }
  }

  async #deploy(step: Deploy): Promise<void> {
    const shop = this.#shop
    const version = this.#deployed.size + 1
    this.#deployed.set(version, step)
    this.#last = step
    this.#isSettled = false
    shop.save({
      ...servicesOf(version, { ...step, harmsBystander: hasTwoFaults(step), check: this.#check }),
      ...this.#unchanged,
    })
    if (step.client === "detaches") return void (await shop.deploys(0, "--detach", ...timeout))
    if (step.client === "is killed") return this.#deployAndDie()

    const { code, text } = await shop.run("deploy", ...timeout)
    if (code === 4) this.#checkReturn()
    if (step.kind === "good") {
      expect(code, `a good release succeeds\n${text}`).toBe(0)
      expect([shop.versions(), shop.answer()], "exit code 0 means that it serves").toEqual([[version], version])
    } else if (step.kind !== "late-crashing")
      expect(step.failure_action === "pause" ? [2, 3, 4, 5] : [4], `a broken release fails\n${text}`).toContain(code)

    const release = (await shop.releases()).findLast(({ Action }) => Action === "deploy")
    expect(release?.Failed === true, `the history agrees with the exit code\n${text}`).toBe(code !== 0)
  }

  /** The command gets as far as its first pause. */
  async #deployAndDie(): Promise<void> {
    const { parts } = this.#shop
    this.#shop.parts = { sleep: () => Promise.reject(new Killed()) }
    await this.#shop.run("deploy", ...timeout).catch((error: unknown) => {
      if (!(error instanceof Killed)) throw error
    })
    this.#shop.parts = parts
  }

  async #rollBack(): Promise<void> {
    const { code, text } = await this.#shop.run("stack", "rollback", ...timeout, "shop")
    const hasNoTarget = this.#last === undefined && text.includes("has no earlier release")
    if (code === 1 && (hasNoTarget || text.includes("is itself a rollback"))) return

    this.#last = undefined
    expect(code, `a rollback succeeds\n${text}`).toBe(0)
    this.#checkReturn()
  }

  /** A late-crashing version may be between two of its lives. */
  #version(): number {
    for (let waited = 0; waited < 10 && this.#shop.versions().includes(0); waited++) this.#pass(1)
    const versions = this.#shop.versions()
    expect(versions, "all services run one release").toHaveLength(1)
    return versions[0] ?? 0
  }

  #checkReturn(): void {
    const version = this.#version()
    const worked = [...this.#served].filter((served) => !this.#looping.has(served))
    expect(worked, "a rollback returns to a release that has worked").toContain(version)
    if (this.#deployed.get(version)?.kind !== "late-crashing") expect(this.#shop.answer()).toBe(version)
  }

  async #settle(): Promise<void> {
    const shop = this.#shop
    const last = this.#last
    this.#pass(settle_s)
    expect(`${shop.migrations()}, `, "no migration is cut off").toMatch(/^(begin (\d+), end \2, )+$/)

    const mayWork = last === undefined || last.kind === "good" || last.kind === "late-crashing"
    let isWell = false
    if (mayWork || last.failure_action === "rollback" || last.kind === "failing migration") {
      if (!mayWork && !this.#isSettled) this.#checkReturn()
      const version = this.#version()
      if (last?.kind === "good") expect(version, "a good release stays").toBe(this.#deployed.size)
      isWell = this.#deployed.get(version)?.kind !== "late-crashing"
      if (!isWell) this.#pass(settle_s / 2)
      if (!isWell) this.#looping.add(version)
    }
    this.#isSettled = true

    const claim = this.#check === "watching" ? "healthy" : "all tasks run"
    expect(shop.healthLine() === claim, `the screen agrees\n${shop.healthLine()}`).toBe(isWell)
    const release = (await shop.releases()).at(-1)
    expect(!release?.Failed, `the history agrees\n${JSON.stringify(release)}`).toBe(isWell)
    expect(release?.Outcome?.State, "a release ends").not.toBe("deploying")
  }

  #disturb({ meanwhile }: Circumstances): void {
    const { cluster } = this.#shop
    const host = cluster.leader()
    if (meanwhile === "nothing" || host === undefined) return

    if (meanwhile === "scale")
      cluster.act({ do: "scale", service: "shop_web", replicas: this.#shop.running("web").length === 2 ? 1 : 2 })
    else if (meanwhile === "change db by hand")
      cluster.updateService("shop_db", (spec) => ({ ...spec, Labels: { ...spec.Labels, at: String(this.#seconds) } }))
    // The commands talk to the first manager.
    else if (meanwhile === "leader hands over" || host === "manager1") cluster.act({ do: "transfer" })
    else {
      cluster.act({ do: "crash", host })
      this.#schedule(4, () => cluster.act({ do: "start", host }))
      cluster.runUntil(() => cluster.leader() !== undefined)
    }
  }

  #schedule(after_s: number, act: () => void): void {
    this.#agenda.push({ at: this.#seconds + after_s, act })
  }

  #pass(seconds: number): void {
    for (const end = this.#seconds + seconds; this.#seconds < end; ) {
      this.#seconds++
      for (const { at, act } of this.#agenda) if (at === this.#seconds) act()
      this.#shop.cluster.run(1_000)

      // Only the newest version can earn its place: an older one runs because of a rollback.
      const newest = this.#deployed.size
      const isCandidate = !this.#served.has(newest) && this.#deployed.get(newest)?.kind !== "crashing"
      const runs = isCandidate && String(this.#shop.versions()) === String(newest)
      if (runs && this.#shop.answer() === newest) this.#served.add(newest)
    }
  }
}
