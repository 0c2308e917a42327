// Takes a swarm through a scenario. It does not know whether the swarm is real or simulated.
import { changesOf, factsOf, isGood, livesOf, type ServiceFacts } from "./observe.ts"
import type { Command, Listing, Runner } from "./runner.ts"
import type { Act, Condition, Scenario, ServiceName, Step } from "./scenario.ts"
import { stackFile, stackName, type Versions } from "./stack-file.ts"

export interface StepFacts extends Partial<Record<ServiceName, ServiceFacts>> {
  /** How many of the step's commands failed. */
  readonly errors: number
}

export interface Outcome {
  readonly steps: ReadonlyArray<StepFacts>
  /** The acts, and each start and exit of a container, to explain a difference. */
  readonly timeline: ReadonlyArray<string>
}

/** Longer than any pause within an update or a restart. */
const quiet_ms = 13_000
/** An update that has changed no good container for this long is stuck. */
const stuck_ms = 45_000
/** After a long cut, TCP's retransmissions are up to two minutes apart. */
const nodeTimeout_ms = 150_000

export async function play(runner: Runner, scenario: Scenario): Promise<Outcome> {
  const player = new Player(runner, scenario)
  await player.setUp()
  const steps: Array<StepFacts> = []
  for (const step of scenario.steps) steps.push(await player.take(step))
  return { steps, timeline: player.timeline() }
}

class Player {
  readonly #runner: Runner
  readonly #scenario: Scenario
  readonly #began: number
  readonly #notes: Array<readonly [number, string]> = []
  #versions: Versions = { web: { number: 1, release: "good" }, db: { number: 1, release: "good" } }
  #affected: { readonly node: string; readonly condition: Condition } | undefined
  #errors = 0
  /** What the managers have yet to notice of a node's fault or its end. */
  #awaited: ((listing: Listing | undefined) => boolean) | undefined

  constructor(runner: Runner, scenario: Scenario) {
    this.#runner = runner
    this.#scenario = scenario
    this.#began = runner.now
  }

  async setUp(): Promise<void> {
    const [, second = "", third = ""] = this.#runner.nodes
    await this.#send({ do: "label", node: second, label: "app", isSet: true })
    await this.#send({ do: "label", node: third, label: "app", isSet: true })
    await this.#send({ do: "label", node: third, label: "disk", isSet: true })
    await this.#deploy({})
    await this.#settle()

    const replicas = Object.values(this.#scenario.services).map(({ replicas, needs }) =>
      replicas === "global" ? { disk: 1, app: 2, nothing: 3 }[needs] : replicas,
    )
    const isWhole = this.#runner.lives.length === replicas.reduce((sum, count) => sum + count)
    if (this.#errors > 0 || !isWhole) throw new Error(`the first deploy failed:\n${this.timeline().join("\n")}`)
  }

  async take(step: Step): Promise<StepFacts> {
    const since = this.#runner.now
    this.#errors = 0
    for (const act of step) {
      this.#note(JSON.stringify(act))
      await this.#act(act)
      await this.#runner.wait(1_000)
    }
    const listing = await this.#settle()

    const facts = (service: ServiceName): ServiceFacts =>
      factsOf(service, this.#runner.lives, since, updateStateOf(listing, service))
    return { errors: this.#errors, web: facts("web"), ...(this.#scenario.services.db && { db: facts("db") }) }
  }

  timeline(): ReadonlyArray<string> {
    const lines = [...this.#notes]
    for (const { name, labels, node, from, until } of this.#runner.lives) {
      const container = `${name.replace(/(\.\w{25})+$/, "")} (${labels.version}, ${labels.release}) on ${node}`
      lines.push([from, `  + ${container}`])
      if (until !== undefined) lines.push([until, `  - ${container}`])
    }
    return lines.sort(([a], [b]) => a - b).map(([at, text]) => `${((at - this.#began) / 1000).toFixed(1)} ${text}`)
  }

  #act(act: Act): Promise<void> {
    switch (act.do) {
      case "deploy":
        return this.#deploy(act.releases)
      case "scale":
        return this.#send({ ...act, service: `${stackName}_${act.service}` })
      case "remove stack":
        return this.#send(act)
      case "restore":
        return this.#setCondition(false)
      default:
        this.#affected = { node: this.#nodeOf(act.node), condition: act.do }
        return this.#setCondition(true)
    }
  }

  async #deploy(releases: Extract<Act, { do: "deploy" }>["releases"]): Promise<void> {
    const before = this.#versions
    const next = (service: ServiceName): Versions[ServiceName] => {
      const release = releases[service]
      return release ? { number: before[service].number + 1, release } : before[service]
    }
    const versions = { web: next("web"), db: next("db") }
    await this.#send({ do: "deploy", text: stackFile(this.#scenario, versions) })
    // A file that was refused is corrected before the next deploy.
    this.#versions = releases.db === "refused" ? { ...versions, db: before.db } : versions
  }

  #nodeOf(target: ServiceName | "leader"): string {
    const { nodes, lives } = this.#runner
    if (target === "leader") return nodes[0] ?? ""
    const running = livesOf(lives, target).filter((life) => isGood(life) && life.until === undefined)
    // The names of a global service's containers have random node IDs in place of slots.
    const first = running.find(({ name }) => name.startsWith(`${stackName}_${target}.1.`))
    return first?.node ?? nodes[2] ?? ""
  }

  async #setCondition(isOn: boolean): Promise<void> {
    if (!this.#affected) throw new Error("there is nothing to restore")
    const { node, condition } = this.#affected
    const runner = this.#runner
    this.#note(`on ${node}; the first leader was ${runner.nodes[0]}`)

    if (condition === "unlabel") return this.#send({ do: "label", node, label: "app", isSet: !isOn })
    if (condition === "drain" || condition === "pause")
      return this.#send({ do: "set availability", node, availability: isOn ? condition : "active" })

    await (condition === "cut" ? runner.setCut(node, isOn) : runner.setEngine(node, !isOn))
    const stopsOnlyManager = condition === "stop engine" && this.#scenario.managers === 1 && node === runner.nodes[0]
    if (!isOn) this.#awaited = areAllReady
    else if (!stopsOnlyManager) this.#awaited = isOneDown
  }

  async #send(command: Command): Promise<void> {
    const error = await this.#runner.send(command)
    if (error === undefined) return
    this.#errors++
    this.#note(`error: ${error}`)
  }

  /** Waits for quiet, not for a fixed time, so that a busy machine gives the same facts. */
  async #settle(): Promise<Listing | undefined> {
    const runner = this.#runner
    const began = runner.now
    let changedAt = began
    let states = ""
    for (;;) {
      await runner.wait(1_000)
      const listing = await runner.list()
      const present = `web: ${updateStateOf(listing, "web")}, db: ${updateStateOf(listing, "db")}`
      if (present !== states) this.#note(`  updates of ${present}`)
      if (present !== states || this.#awaited) changedAt = runner.now
      states = present
      if (this.#awaited?.(listing) || runner.now - began > nodeTimeout_ms) this.#awaited = undefined

      const quietFor_ms = runner.now - Math.max(changedAt, ...changesOf(runner.lives.filter(isGood)))
      if (quietFor_ms >= (/updating|rollback_started/.test(states) ? stuck_ms : quiet_ms)) return listing
    }
  }

  #note(text: string): void {
    this.#notes.push([this.#runner.now, text])
  }
}

function updateStateOf(listing: Listing | undefined, name: ServiceName): string {
  if (!listing) return "no manager"
  const service = listing.services.find(({ Spec }) => Spec.Name === `${stackName}_${name}`)
  return service ? (service.UpdateStatus?.State ?? "none") : "no service"
}

const isOneDown = (listing: Listing | undefined): boolean =>
  listing?.nodes.some(({ Status }) => Status.State === "down") === true

const areAllReady = (listing: Listing | undefined): boolean =>
  listing?.nodes.every(
    ({ Status, ManagerStatus }) => Status.State === "ready" && ManagerStatus?.Reachability !== "unreachable",
  ) === true
