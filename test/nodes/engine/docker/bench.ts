import { join } from "node:path"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Scope from "effect/Scope"
import { type DockerEngine, makeDockerEngine } from "../../../../nodes/engine/docker/docker-engine.ts"
import type { ContainerRequest, EngineCommand, EngineEvent } from "../../../../nodes/engine/engine.ts"
import type { OpenDisk } from "../../../../nodes/engine/project-files/volume-disk.ts"
import type { Dockerd } from "../../../support/dockerd.ts"
import { hang_ms } from "../../../support/eventually.ts"
import type { Act, EngineUnderTest } from "../contract.ts"

type Answer = Extract<EngineEvent, { readonly type: "done" | "failed" }>

/** The real engine behind the port, as an agent has it, with all that it told. */
export class Bench implements EngineUnderTest {
  readonly engine: DockerEngine
  readonly events: ReadonlyArray<EngineEvent>
  readonly warnings: ReadonlyArray<string>
  readonly #dockerd: Dockerd
  readonly #scope: Scope.Closeable
  readonly #told = new Set<EngineEvent>()
  #listeners: Array<() => void> = []
  #number = 0

  private constructor(
    dockerd: Dockerd,
    scope: Scope.Closeable,
    { engine, events, warnings }: Pick<Bench, "engine" | "events" | "warnings">,
  ) {
    this.#dockerd = dockerd
    this.#scope = scope
    this.engine = engine
    this.events = events
    this.warnings = warnings
  }

  static async open(dockerd: Dockerd, nodeId = "node1", daemon = nodeId, disk?: OpenDisk): Promise<Bench> {
    const scope = Effect.runSync(Scope.make())
    const events: Array<EngineEvent> = []
    const warnings: Array<string> = []
    let bench: Bench | undefined
    const engine = await Effect.runPromise(
      makeDockerEngine({
        socketPath: dockerd.socketPath,
        nodeId,
        daemon,
        ...(disk && { disk }),
        filesFolder: join(dockerd.folder, "files", nodeId),
        event: (event) => {
          events.push(event)
          if (bench !== undefined) bench.#wake()
        },
        warn: (message) => warnings.push(message),
      }).pipe(Effect.provideService(Scope.Scope, scope)),
    )
    bench = new Bench(dockerd, scope, { engine, events, warnings })
    return bench
  }

  /** Creates a container; its ID. */
  async create(container: ContainerRequest): Promise<string> {
    const answer = await this.ask({ op: "create", container })
    if (answer.type !== "done" || answer.reply.op !== "create") throw new Error(JSON.stringify(answer))
    return answer.reply.containerId
  }

  /** Creates and starts a container; its ID. */
  async run(container: ContainerRequest): Promise<string> {
    const containerId = await this.create(container)
    const answer = await this.ask({ op: "start", containerId })
    if (answer.type !== "done") throw new Error(JSON.stringify(answer))
    return containerId
  }

  /** Stops and removes a container. */
  async remove(containerId: string): Promise<void> {
    await this.ask({ op: "stop", containerId, grace_ms: 0 })
    const answer = await this.ask({ op: "remove", containerId })
    if (answer.type !== "done") throw new Error(JSON.stringify(answer))
  }

  /** The error for a container that cannot be created. */
  async failure(container: ContainerRequest): Promise<string> {
    const answer = await this.ask({ op: "create", container })
    return answer.type === "failed" ? answer.error : `no failure: ${JSON.stringify(answer)}`
  }

  give(command: EngineCommand): number {
    const number = ++this.#number
    this.engine.command(number, command)
    return number
  }

  async answer(number: number): Promise<Answer> {
    const isAnswer = (event: EngineEvent): event is Answer =>
      (event.type === "done" || event.type === "failed") && event.command === number
    const answer = await this.until(() => this.events.find(isAnswer), hang_ms)
    if (answer === undefined) throw new Error(`no answer to command ${number}`)
    return answer
  }

  ask(command: EngineCommand): Promise<Answer> {
    return this.answer(this.give(command))
  }

  async event(containerId: string, within_ms = hang_ms): Promise<EngineEvent | undefined> {
    const isRelevantChange = (event: EngineEvent) =>
      (event.type === "exited" || event.type === "revived" || event.type === "health") &&
      event.containerId === containerId &&
      !this.#told.has(event)
    const event = await this.until(() => this.events.find(isRelevantChange), within_ms)
    if (event !== undefined) this.#told.add(event)
    return event
  }

  /** Looks again after each event. */
  async until<T>(condition: () => T | undefined, within_ms: number): Promise<T | undefined> {
    const deadline = Date.now() + within_ms
    for (;;) {
      const found = condition()
      if (found !== undefined || Date.now() >= deadline) return found
      await new Promise<void>((resolve) => {
        const late = setTimeout(resolve, deadline - Date.now())
        this.#listeners.push(() => {
          clearTimeout(late)
          resolve()
        })
      })
    }
  }

  async read(command: EngineCommand) {
    const number = this.give(command)
    const answer = await this.answer(number)
    return { entries: this.#entries(number), answer }
  }

  async readSome(command: EngineCommand, wanted: number) {
    const number = this.give(command)
    await this.until(() => (this.#entries(number).length >= wanted ? true : undefined), hang_ms)
    const stopped = await this.ask({ op: "logs-stop", command: number })
    const before = this.#entries(number)
    const done = this.events.findIndex((event) => event.type === "done" && event.command === number)
    if (stopped.type !== "done" || done < 0 || done > this.events.indexOf(stopped)) throw new Error("not done in order")
    await new Promise((resolve) => setTimeout(resolve, 500))
    return { entries: before, late: this.#entries(number).length - before.length }
  }

  #entries(number: number) {
    return this.events.flatMap((event) => (event.type === "log" && event.command === number ? event.entries : []))
  }

  async request(act: Act, containerId: string): Promise<void> {
    const words = {
      kill: ["kill"],
      stop: ["stop", "-t", "0"],
      restart: ["restart", "-t", "0"],
      remove: ["rm", "-f"],
      pause: ["pause"],
    }
    await this.#dockerd.docker(...words[act], containerId)
  }

  async exec(containerId: string, argv: ReadonlyArray<string>): Promise<void> {
    await this.#dockerd.docker("exec", "-dit", containerId, ...argv)
  }

  async volumes() {
    return (await this.#dockerd.docker("volume", "ls", "-q")).split("\n").filter((name) => name !== "")
  }

  now(): number {
    return Date.now()
  }

  async close(): Promise<void> {
    await Effect.runPromise(Scope.close(this.#scope, Exit.void))
  }

  #wake(): void {
    const listeners = this.#listeners
    this.#listeners = []
    for (const listener of listeners) listener()
  }
}
