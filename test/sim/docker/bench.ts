import type { ContainerSpec } from "../../../core/model/container-spec.ts"
import { Random } from "../../../core/random.ts"
import type { EngineCommand, EngineEvent } from "../../../nodes/engine/engine.ts"
import type { EngineRequest } from "../../../sim/docker/engine/engine-request.ts"
import {
  type EngineInput,
  SimulatedEngine,
  type SimulatedEngineOptions,
} from "../../../sim/docker/engine/simulated-engine.ts"
import type { Act, EngineUnderTest } from "../../nodes/engine/contract.ts"

export const start = 1_700_000_000_000

/** A simulated engine with a clock of its own. */
export class Bench implements EngineUnderTest {
  readonly engine: SimulatedEngine
  readonly events: Array<{ at: number; event: EngineEvent }> = []
  readonly #told = new Set<EngineEvent>()
  #now = start
  #number = 0

  constructor(options: Partial<SimulatedEngineOptions> = {}) {
    this.engine = new SimulatedEngine({ random: new Random("bench"), now: start, ...options })
  }

  input(input: EngineInput | { type: "wake" }): void {
    for (const output of this.engine.step(this.#now, input)) {
      if (output.type === "event") this.events.push({ at: this.#now, event: output.event })
    }
  }

  /** Runs on until the condition gives something, at most for so long. */
  until<T>(condition: () => T | undefined, limit = 100 * 86_400_000): T | undefined {
    const end = this.#now + limit
    for (;;) {
      const found = condition()
      if (found !== undefined) return found
      const next = this.engine.nextWake()
      if (next === undefined || next > end) {
        this.#now = end
        return undefined
      }
      this.#now = Math.max(this.#now, next)
      this.input({ type: "wake" })
    }
  }

  answer(command: EngineCommand): Extract<EngineEvent, { type: "done" | "failed" }> {
    const number = ++this.#number
    this.input({ type: "command", number, command })
    const answer = this.until(() =>
      this.events.find(({ event }) => (event.type === "done" || event.type === "failed") && event.command === number),
    )?.event
    if (answer?.type !== "done" && answer?.type !== "failed") throw new Error(`no answer to ${command.op}`)
    return answer
  }

  run(Command: ReadonlyArray<string>, more: ContainerSpec = {}, Image = "busybox"): string {
    this.answer({ op: "pull", image: Image })
    const spec = { ContainerSpec: { Image, ...(Command.length === 0 ? {} : { Command }), ...more } }
    const name = `c${this.#number}`
    const created = this.answer({
      op: "create",
      container: { name, spec, labels: { "com.docker.swarm.task.id": name } },
    })
    if (created.type !== "done" || created.reply.op !== "create") throw new Error(JSON.stringify(created))
    this.answer({ op: "start", containerId: created.reply.containerId })
    return created.reply.containerId
  }

  exit(containerId: string, within?: number) {
    const found = this.until(
      () => this.events.find(({ event }) => event.type === "exited" && event.containerId === containerId),
      within,
    )
    return found?.event.type === "exited" ? { at: found.at, exitCode: found.event.exitCode } : undefined
  }

  async ask(command: EngineCommand) {
    return this.answer(command)
  }

  async event(containerId: string, within_ms: number): Promise<EngineEvent | undefined> {
    const isRelevantChange = ({ event }: { event: EngineEvent }) =>
      (event.type === "exited" || event.type === "revived" || event.type === "health") &&
      event.containerId === containerId &&
      !this.#told.has(event)
    const event = this.until(() => this.events.find(isRelevantChange), within_ms)?.event
    if (event !== undefined) this.#told.add(event)
    return event
  }

  async read(command: EngineCommand) {
    const number = this.#number + 1
    const answer = this.answer(command)
    return { entries: this.entries(number), answer }
  }

  async readSome(command: EngineCommand, wanted: number) {
    const number = ++this.#number
    this.input({ type: "command", number, command })
    this.until(() => (this.entries(number).length >= wanted ? true : undefined), 10_000)
    this.answer({ op: "logs-stop", command: number })
    const before = this.entries(number)
    this.until(() => undefined, 500)
    return { entries: before, late: this.entries(number).length - before.length }
  }

  entries(number: number) {
    return this.events.flatMap(({ event }) => (event.type === "log" && event.command === number ? event.entries : []))
  }

  now(): number {
    return this.#now
  }

  async request(act: Act, containerId: string): Promise<void> {
    const acts: ReadonlyArray<EngineRequest> = {
      kill: [{ op: "kill", containerId, signal: "SIGKILL" } as const],
      stop: [{ op: "stop", containerId, grace_ms: 0 } as const],
      restart: [{ op: "stop", containerId, grace_ms: 0 } as const, { op: "start", containerId } as const],
      remove: [{ op: "kill", containerId, signal: "SIGKILL" } as const, { op: "remove", containerId } as const],
      pause: [{ op: "pause", containerId } as const],
    }[act]
    for (const one of acts) {
      this.input({ type: "request", request: one })
      this.until(() => undefined, 100)
    }
  }

  async exec(containerId: string, argv: ReadonlyArray<string>): Promise<void> {
    const request = { op: "exec", execId: argv.join(), containerId, argv, tty: true, stdin: true } as const
    this.input({ type: "request", request })
    this.until(() => undefined, 100)
  }

  async volumes() {
    return this.engine.volumes().map(({ Name }) => Name)
  }

  async close(): Promise<void> {}
}
