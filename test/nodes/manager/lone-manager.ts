import type { Answer } from "../../../core/errors.ts"
import { defaultClusterSpec } from "../../../core/model/cluster.ts"
import { Random } from "../../../core/random.ts"
import type { ControlRequest } from "../../../nodes/manager/controlapi/request.ts"
import type { ManagerInput, ManagerOutput } from "../../../nodes/manager/io.ts"
import { Manager } from "../../../nodes/manager/manager.ts"
import type { ManagerOptions } from "../../../nodes/manager/options.ts"
import { MemoryLogStorage } from "../../../raft/index.ts"

const root = { CACert: "", CAKey: "", Subject: "", PublicKey: "", Digest: "" }

/** The only manager of a swarm, whose disk takes no time. Time passes only when it is asked to. */
export class LoneManager {
  readonly disk = new MemoryLogStorage()
  manager: Manager
  now = Date.UTC(2026, 0, 1)
  /** What it wants to be written ahead, which nobody has done yet. */
  prepares: Array<Extract<ManagerOutput, { readonly type: "prepare" }>> = []
  /** Called when something is saved, before the manager hears of it. */
  onSave: () => void = () => {}
  isDiskFull = false
  readonly #options: Partial<ManagerOptions>
  readonly #answers = new Map<number, Answer<unknown>>()
  #requests = 0

  constructor(options: Partial<ManagerOptions> = {}) {
    this.#options = options
    this.manager = this.#start()
  }

  restart(): void {
    this.manager = this.#start()
  }

  /** The answer to a request. */
  ask(request: ControlRequest): Answer<unknown> {
    return this.answerTo(this.send(request))
  }

  /** Returns the request's number. */
  send(request: ControlRequest): number {
    const number = ++this.#requests
    this.step({ type: "request", number, request })
    return number
  }

  /** Lets time pass until there is one. */
  answerTo(number: number): Answer<unknown> {
    for (let i = 0; i < 100 && !this.#answers.has(number); i++) this.wake()
    const answer = this.#answers.get(number)
    if (answer === undefined) throw new Error(`no answer to request ${number}`)
    return answer
  }

  wake(): void {
    this.now = Math.max(this.now, this.manager.nextWake() ?? this.now)
    this.step({ type: "wake" })
  }

  step(input: ManagerInput | { readonly type: "wake" }): void {
    for (const output of this.manager.step(this.now, input)) {
      if (output.type === "reply") this.#answers.set(output.number, output.answer)
      else if (output.type === "prepare") this.prepares.push(output)
      else if (output.type === "save" && this.isDiskFull) this.step({ type: "save-failed", ticket: output.ticket })
      else if (output.type === "save") {
        this.disk.save(output)
        this.onSave()
        this.step({ type: "saved", ticket: output.ticket })
      }
    }
  }

  #start(): Manager {
    const addr = "10.0.0.1:2377"
    return new Manager({
      nodeId: "m1",
      raftId: 1,
      addr,
      founding: {
        clusterId: "cluster",
        spec: defaultClusterSpec,
        root,
        tokens: { Worker: "worker", Manager: "manager" },
        defaultAddrPool: [],
        subnetSize: 24,
        dataPathPort: 4789,
        nodes: [{ nodeId: "m1", role: "manager", availability: "active", addr: "10.0.0.1", raftId: 1 }],
      },
      random: new Random("lone manager"),
      now: this.now,
      stored: this.disk.load(),
      ...this.#options,
    })
  }
}
