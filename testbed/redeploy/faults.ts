import { setTimeout as pause } from "node:timers/promises"
import type { Random } from "../../core/random.ts"
import { answering } from "../cluster.ts"
import { eventually } from "../eventually.ts"
import type { NodeProcess } from "../node-process.ts"
import { nodesOf } from "../views.ts"
import type { Failure } from "./clients.ts"
import type { Shop } from "./shop.ts"
import type { TaskWatch } from "./task-watch.ts"

const kinds = ["daemon killed", "engine killed", "host cut off", "host lost"] as const
type Kind = (typeof kinds)[number]

/** What became of one host. Times since 1970, in milliseconds. */
interface Fault {
  readonly kind: Kind
  readonly node: string
  readonly began: number
  healed: number
}

/** How long after the cluster knows that a task is gone a request may still be sent to it. */
const known_ms = 1_000

/** One host after the other fails in some way, and comes back. */
export class HostFaults {
  readonly faults: Array<Fault> = []
  readonly #shop: Shop
  readonly #random: Random

  constructor(shop: Shop, random: Random) {
    this.#shop = shop
    this.#random = random
  }

  /** `length_ms`: how long the host is away; longer than the cluster waits for it. */
  async next(length_ms: number): Promise<Fault | undefined> {
    const { cluster } = this.#shop.fleet
    const able = cluster.managers.length < 3 ? cluster.nodes.slice(cluster.managers.length) : cluster.nodes.slice(1)
    const node = this.#random.pick(able)
    // Each kind comes in turn.
    const kind = kinds[this.faults.length % kinds.length]
    if (node === undefined || kind === undefined) return undefined
    const fault: Fault = { kind, node: node.name, began: Date.now(), healed: Number.POSITIVE_INFINITY }
    this.faults.push(fault)
    await this.#play(kind, node, length_ms)
    await answering(node)
    await eventually(`${node.name} is ready again`, async () => {
      const nodes = nodesOf(await cluster.nodes[0]?.get("/nodes"))
      return nodes.some(({ Description, Status }) => Description.Hostname === node.name && Status.State === "ready")
    })
    if (kind === "engine killed" || kind === "host lost") await this.#shop.askFrom(node)
    fault.healed = Date.now()
    return fault
  }

  /** Whether a request failed for a good reason: it was at a host that had failed, and was sent before the cluster knew. */
  excuses(failure: Failure, watch: TaskWatch): boolean {
    const { service, taskAddress, began: asked, isKept } = failure
    return this.faults.some(({ kind, node, began, healed }) => {
      const isAtTheTime = failure.began + failure.took_ms >= began && failure.began <= healed + known_ms
      if (!isAtTheTime) return false
      // Containers go on without their daemon, and so do their connections. But names have to be asked elsewhere, which takes
      // longer, and the kernel is not told which tasks end.
      if (kind === "daemon killed")
        return failure.node === node && (failure.reason.startsWith("query") || !watch.isActive(taskAddress, asked))
      if (failure.node === node) return true
      // A connection that is kept open stays with its task until that has ended.
      return watch.mayLead(service, taskAddress, node, isKept ? 0 : asked - known_ms, asked)
    })
  }

  async #play(kind: Kind, node: NodeProcess, length_ms: number): Promise<void> {
    const { cluster, engines } = this.#shop.fleet
    const engine = engines[cluster.nodes.indexOf(node)]
    if (kind === "host cut off") {
      this.#cut(node, true)
      await pause(length_ms)
      return this.#cut(node, false)
    }
    if (kind !== "engine killed") await node.end("SIGKILL")
    if (kind !== "daemon killed") await engine?.kill()
    if (kind === "host lost") this.#cut(node, true)
    await pause(kind === "host lost" ? length_ms : length_ms / 10)
    if (kind === "host lost") this.#cut(node, false)
    await engine?.start()
    node.start()
  }

  #cut({ machine }: NodeProcess, isCut: boolean): void {
    const { lan, cluster, outside } = this.#shop.fleet
    for (const other of [outside, ...cluster.nodes.flatMap((one) => one.machine ?? [])]) {
      if (machine === undefined || other === machine) continue
      for (const [one, two] of [[machine, other] as const, [other, machine] as const])
        isCut ? lan.dropFrom(one, two) : lan.acceptFrom(one, two)
    }
  }
}
