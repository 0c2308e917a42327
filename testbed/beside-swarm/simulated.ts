// The simulation of Docker's swarm, through the library that users' tests have.
import type { Orchestrator } from "../../core/model/differences.ts"
import { Cluster } from "../../sim/index.ts"
import { type Outcome, play } from "./play.ts"
import type { Command, Life, Listing, Runner } from "./runner.ts"
import type { Scenario } from "./scenario.ts"
import { missingRepository, stackName } from "./stack-file.ts"

/** How often the engines are read. */
const sample_ms = 50

export function playInSimulation(scenario: Scenario, seed: number, orchestrator: Orchestrator): Promise<Outcome> {
  const { managers } = scenario
  const images = [{ repository: missingRepository, exists: false }]
  const cluster = new Cluster({ seed, managers, workers: 3 - managers, orchestrator, images })
  // On a busy machine, a real container takes up to 1.5 s to start, which decides some races.
  if (seed % 2 === 0) for (const { name } of cluster.world.hosts) cluster.slowEngine(name, 6)
  return play(new SimulatedSwarm(cluster, 200 * Math.floor(((seed - 1) % 8) / 2)), scenario)
}

class SimulatedSwarm implements Runner {
  readonly nodes: ReadonlyArray<string>
  readonly #cluster: Cluster
  /** The docker CLI takes a moment, which decides where in a crash loop a command arrives. */
  readonly #command_ms: number
  /** By container ID. */
  readonly #lives = new Map<string, Life>()

  constructor(cluster: Cluster, command_ms: number) {
    this.#command_ms = command_ms
    this.#cluster = cluster
    const leader = cluster.leader() ?? ""
    this.nodes = [leader, ...cluster.world.hosts.map(({ name }) => name).filter((name) => name !== leader)]
  }

  get now(): number {
    return this.#cluster.now
  }

  get lives(): ReadonlyArray<Life> {
    return [...this.#lives.values()]
  }

  async wait(span_ms: number): Promise<void> {
    for (let waited_ms = 0; waited_ms < span_ms; waited_ms += sample_ms) {
      this.#cluster.run(sample_ms)
      this.#sample()
    }
  }

  async send(command: Command): Promise<string | undefined> {
    await this.wait(this.#command_ms)
    try {
      this.#apply(command)
      return undefined
    } catch (error) {
      return String(error).split("\n")[0]
    }
  }

  async list(): Promise<Listing | undefined> {
    const { world } = this.#cluster
    // A request without a leader would let time pass unobserved.
    const store = world.hosts.find(({ name }) => name === this.#cluster.leader())?.manager?.store
    return store && { services: [...store.all("services")], nodes: [...store.all("nodes")] }
  }

  async setCut(node: string, isCut: boolean): Promise<void> {
    if (isCut) this.#cluster.isolate(node)
    else this.#cluster.heal()
  }

  async setEngine(node: string, isRunning: boolean): Promise<void> {
    if (isRunning) this.#cluster.startEngine(node)
    else this.#cluster.stopEngine(node)
  }

  #apply(command: Command): void {
    const cluster = this.#cluster
    if (command.do === "deploy") cluster.deploy({ text: command.text }, stackName)
    else if (command.do === "remove stack") cluster.removeStack(stackName)
    else if (command.do === "scale") cluster.scale(command.service, command.replicas)
    else if (command.do === "label") this.#label(command)
    else if (command.availability === "active") cluster.activate(command.node)
    else cluster[command.availability](command.node)
  }

  #label({ node, label, isSet }: Extract<Command, { do: "label" }>): void {
    // The docker CLI checks this, not the manager.
    if (!isSet && !this.#cluster.node(node).Spec.Labels?.[label]) throw new Error(`${node} has no label ${label}`)
    this.#cluster.labelNode(node, { [label]: isSet ? "true" : null })
  }

  #sample(): void {
    const running = this.#cluster.containers()
    for (const [id, life] of this.#lives) if (!running.some((container) => container.id === id)) life.until ??= this.now
    for (const { id, name, host } of running) {
      if (this.#lives.has(id)) continue
      const container = this.#cluster.world.host(host)?.engine.container(id)
      const labels = container?.Request.spec.ContainerSpec?.Labels ?? {}
      this.#lives.set(id, { node: host, name, labels, from: this.now })
    }
  }
}
