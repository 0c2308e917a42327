// Three real engines in swarm mode, and the docker CLI.
import { writeFileSync } from "node:fs"
import { get } from "node:http"
import { join } from "node:path"
import { createInterface } from "node:readline"
import { setTimeout as pause } from "node:timers/promises"
import { call } from "../api.ts"
import type { Dockerd } from "../dockerd.ts"
import { type Fleet, startFleet } from "../fleet.ts"
import { type Outcome, play } from "./play.ts"
import type { Command, Life, Listing, Runner } from "./runner.ts"
import type { Scenario } from "./scenario.ts"
import { stackName } from "./stack-file.ts"

/** Each scenario gets a new swarm, because a node remembers its failures. */
export async function playOnDocker(scenario: Scenario): Promise<Outcome> {
  const fleet = await startFleet({
    as: "swarm",
    managers: scenario.managers,
    workers: 3 - scenario.managers,
    // The engines have no registry.
    engineEnv: { DOCKER_SERVICE_PREFER_OFFLINE_IMAGE: "1" },
  })
  try {
    return await play(new RealSwarm(fleet), scenario)
  } finally {
    await fleet.end()
  }
}

interface ContainerEvent {
  readonly Action: string
  readonly Actor: { readonly Attributes: Readonly<Record<string, string>> }
  readonly timeNano: number
}

class RealSwarm implements Runner {
  readonly nodes: ReadonlyArray<string>
  readonly lives: Array<Life> = []
  readonly #fleet: Fleet
  /** The node that is cut off, or whose engine is stopped. */
  #faulty: string | undefined

  constructor(fleet: Fleet) {
    this.#fleet = fleet
    this.nodes = fleet.cluster.nodes.map(({ name }) => name)
    for (const node of this.nodes) this.#follow(node)
  }

  get now(): number {
    return Date.now()
  }

  wait(span_ms: number): Promise<void> {
    return pause(span_ms)
  }

  async send(command: Command): Promise<string | undefined> {
    try {
      await this.#manager.docker(...this.#argumentsOf(command))
      return undefined
    } catch (error) {
      return String(error).trim().split("\n").at(-1)
    }
  }

  async list(): Promise<Listing | undefined> {
    const { socketPath } = this.#manager
    const [services, nodes] = await Promise.all([
      call(socketPath, "GET", "/services"),
      call(socketPath, "GET", "/nodes"),
    ])
    if (services.status !== 200 || nodes.status !== 200) return undefined
    return { services: services.body, nodes: nodes.body } as Listing
  }

  async setCut(node: string, isCut: boolean): Promise<void> {
    const { lan, cluster } = this.#fleet
    const machines = cluster.nodes.flatMap(({ machine }) => machine ?? [])
    const own = machines[this.nodes.indexOf(node)]
    if (!own) throw new Error(`there is no node ${node}`)
    const change = (isCut ? lan.dropFrom : lan.acceptFrom).bind(lan)
    for (const other of machines.filter((machine) => machine !== own)) {
      change(own, other)
      change(other, own)
    }
    this.#faulty = isCut ? node : undefined
  }

  async setEngine(node: string, isRunning: boolean): Promise<void> {
    this.#faulty = isRunning ? undefined : node
    if (isRunning) {
      await this.#engine(node).start()
      this.#follow(node)
      return
    }
    await this.#engine(node).terminate()
    // It has stopped its containers, but may have closed the stream of events first.
    for (const life of this.lives) if (life.node === node) life.until ??= this.now
  }

  #engine(node: string): Dockerd {
    const engine = this.#fleet.engines[this.nodes.indexOf(node)]
    if (!engine) throw new Error(`there is no node ${node}`)
    return engine
  }

  get #manager(): Dockerd {
    const healthy = this.#fleet.cluster.managers.find(({ name }) => name !== this.#faulty)
    return this.#engine(healthy?.name ?? "manager1")
  }

  #argumentsOf(command: Command): ReadonlyArray<string> {
    switch (command.do) {
      case "deploy": {
        const path = join(this.#fleet.cluster.folder, "stack.yml")
        writeFileSync(path, command.text)
        return ["stack", "deploy", "--detach", "--resolve-image", "never", "-c", path, stackName]
      }
      case "remove stack":
        return ["stack", "rm", stackName]
      case "scale":
        return ["service", "scale", "--detach", `${command.service}=${command.replicas}`]
      case "set availability":
        return ["node", "update", "--availability", command.availability, command.node]
      case "label": {
        const flag = command.isSet ? `--label-add=${command.label}=true` : `--label-rm=${command.label}`
        return ["node", "update", flag, command.node]
      }
    }
  }

  /** Reads an engine's events since its start, until it stops. */
  #follow(node: string): void {
    const filters = encodeURIComponent(JSON.stringify({ type: ["container"], event: ["start", "die"] }))
    const { socketPath } = this.#engine(node)
    get({ socketPath, path: `/events?since=1&filters=${filters}`, agent: false }, (response) => {
      const lines = createInterface(response).on("line", (line) => this.#record(node, JSON.parse(line)))
      // An engine that stops breaks the stream off.
      lines.on("error", () => {})
    })
  }

  #record(node: string, { Action, Actor: { Attributes: labels }, timeNano }: ContainerEvent): void {
    const { name = "" } = labels
    const at = timeNano / 1e6
    if (Action === "start") this.lives.push({ node, name, labels, from: at })
    else for (const life of this.lives) if (life.name === name) life.until ??= at
  }
}
