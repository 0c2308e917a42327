import type { AppResponse } from "../../sim/docker/http/request.ts"
import type { Host } from "../../sim/world/host.ts"
import type { World } from "../../sim/world/world.ts"
import type { Observer } from "../simulation/page-cluster.ts"
import type { Scene, Tally, Verdict } from "../simulation/scene.ts"
import { type Checks, checksOf } from "./checks.ts"
import type { Happening } from "./evidence.ts"
import type { Goal } from "./lesson.ts"

/** Decides whether the goal of a lesson's step is reached. It looks at the cluster and its requests, and never at output. */
export class Judge implements Observer {
  readonly #world: World
  #step: { readonly goal: Goal; readonly checks: Checks; tally: Tally } | undefined
  /** Uses of files wait for the next verdict: a program that creates a file also misses it first. */
  readonly #waiting: Array<Happening> = []
  readonly #commands = new WeakMap<Request, string>()

  constructor(world: World) {
    this.#world = world
    world.listen((host, message) => this.#count({ type: "event", host, ...message }))
    world.observeFiles((host, use) => this.#waiting.push({ type: "file", host, ...use }))
  }

  /** Counts what happens from now on for this goal. Throws if it cannot be checked. */
  begin(goal: Goal): void {
    this.#waiting.length = 0
    this.#step = { goal, checks: checksOf(goal.until), tally: goal.tally ?? {} }
  }

  verdict(scene: Scene): Verdict | undefined {
    for (const happening of this.#waiting.splice(0)) this.#count(happening)
    if (this.#step === undefined) return undefined

    const { goal, checks, tally } = this.#step
    const evidence = { ...scene, world: this.#world, formerLeader: goal.formerLeader }
    const hasHappened = [...checks.past].every(([sentence, sequence]) => tally[sentence] === sequence.length)
    return { at: goal.at, tally, isReached: hasHappened && checks.present.every((holds) => holds(evidence)) }
  }

  onCommand(request: Request, args: ReadonlyArray<string>): void {
    this.#commands.set(request, args.join(" "))
  }

  onRequest(host: Host, sent: Request): (response: Response) => void {
    const { method, url } = sent
    const { pathname, searchParams: query } = new URL(url)
    const request = {
      host,
      method,
      path: pathname.replace(/^\/v[\d.]+(?=\/)/, ""),
      query,
      command: this.#commands.get(sent) ?? "",
    }
    this.#count({ type: "request", ...request })
    return ({ status }) => this.#count({ type: "response", status, ...request })
  }

  onVisit(port: number, { status, body }: AppResponse): void {
    this.#count({ type: "page", port, status, body })
  }

  #count(happening: Happening): void {
    const step = this.#step
    if (step === undefined) return
    for (const [sentence, sequence] of step.checks.past) {
      const count = step.tally[sentence] ?? 0
      if (sequence[count]?.(happening, this.#world)) step.tally = { ...step.tally, [sentence]: count + 1 }
    }
  }
}
