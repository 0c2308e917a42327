import { setTimeout as pause } from "node:timers/promises"
import type { Random } from "../../core/random.ts"
import { answering } from "../cluster.ts"
import { eventually } from "../eventually.ts"
import type { NodeProcess } from "../node-process.ts"
import { nodesOf } from "../views.ts"
import type { Churn } from "./churn.ts"
import type { Failure } from "./clients.ts"
import { withPinnedTask } from "./pinned.ts"
import type { Shop } from "./shop.ts"
import type { TaskWatch } from "./task-watch.ts"

/** These leave the host's containers running. */
const partialKinds = ["daemon killed", "engine killed with live restore", "daemon stalled", "engine stalled"] as const
const kinds = [...partialKinds, "engine killed", "host cut off", "host lost"] as const
type Kind = (typeof kinds)[number]

const isPartial = (kind: Kind): boolean => partialKinds.some((partial) => partial === kind)

/** Too short for a node to be marked down, long enough if its daemon is killed, and long enough in any case. */
const partial_ms = [2_000, 20_000, 90_000]

/** For `FleetOptions.engineFlagsAt`. */
export const liveRestoreAt = (index: number): ReadonlyArray<string> => (index % 2 === 1 ? ["--live-restore"] : [])

/** What became of one host. Times since 1970, in milliseconds. */
interface Fault {
  readonly kind: Kind
  readonly node: string
  began: number
  healed: number
  /** What went wrong with a task that nothing could replace. */
  findings: ReadonlyArray<string>
}

/** How long after the cluster knows that a task is gone a request may still be sent to it. */
const known_ms = 1_000

/** One host after the other fails in some way, and comes back. */
export class HostFaults {
  readonly faults: Array<Fault> = []
  readonly #shop: Shop
  readonly #churn: Churn
  readonly #random: Random

  constructor(shop: Shop, churn: Churn, random: Random) {
    this.#shop = shop
    this.#churn = churn
    this.#random = random
  }

  /** `length_ms`: how long the host is away; longer than the cluster waits for it. */
  async next(length_ms: number): Promise<Fault | undefined> {
    const { cluster } = this.#shop.fleet
    const able = cluster.managers.length < 3 ? cluster.nodes.slice(cluster.managers.length) : cluster.nodes.slice(1)
    // Each kind comes in turn.
    const kind = kinds[this.faults.length % kinds.length]
    const hasLiveRestore = (one: NodeProcess): boolean => liveRestoreAt(cluster.nodes.indexOf(one)).length > 0
    const node = this.#random.pick(kind === "engine killed with live restore" ? able.filter(hasLiveRestore) : able)
    if (node === undefined || kind === undefined) return undefined
    const never = Number.POSITIVE_INFINITY
    const fault: Fault = { kind, node: node.name, began: never, healed: never, findings: [] }
    this.faults.push(fault)
    const away = async (): Promise<void> => {
      fault.began = Date.now()
      await this.#play(kind, node, isPartial(kind) ? (this.#random.pick(partial_ms) ?? 0) : length_ms)
      await answering(node)
      await eventually(`${node.name} is ready again`, async () => {
        const nodes = nodesOf(await cluster.nodes[0]?.get("/nodes"))
        return nodes.some(({ Description, Status }) => Description.Hostname === node.name && Status.State === "ready")
      })
      if (kind === "engine killed" || kind === "host lost") await this.#shop.askFrom(node)
      fault.healed = Date.now()
    }
    if (isPartial(kind) && this.#shop.isPublished)
      fault.findings = await this.#churn.sparing(node.name, () => withPinnedTask(this.#shop.fleet, node, away))
    else await away()
    return fault
  }

  /** Whether a request failed for a good reason: it was at a host that had failed, and was sent before the cluster knew. */
  excuses(failure: Failure, watch: TaskWatch): boolean {
    const { service, taskAddress, began: asked, isKept } = failure
    return this.faults.some(({ kind, node, began, healed }) => {
      const isAtTheTime = failure.began + failure.took_ms >= began && failure.began <= healed + known_ms
      if (!isAtTheTime) return false
      if (isPartial(kind)) {
        // Containers go on without their daemon or engine. But without its daemon, the kernel is not told which tasks end.
        const isUninformed = failure.node === node && kind.startsWith("daemon") && !failure.reason.startsWith("query")
        if (isUninformed && !watch.isActive(service, taskAddress, asked + failure.took_ms)) return true
        return watch.hadNoTask(service, asked - known_ms, asked + known_ms)
      }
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
    if (kind.endsWith("stalled")) {
      const pid = kind === "engine stalled" ? engine?.pid : node.pid
      if (pid === undefined) throw new Error(`nothing runs on ${node.name} that could stall`)
      process.kill(pid, "SIGSTOP")
      await pause(length_ms)
      process.kill(pid, "SIGCONT")
      return
    }
    if (!kind.startsWith("engine killed")) await node.end("SIGKILL")
    if (kind !== "daemon killed") await engine?.kill()
    if (kind === "host lost") this.#cut(node, true)
    await pause(kind === "engine killed" ? length_ms / 10 : length_ms)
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
