import type { Duplex } from "node:stream"
import { text } from "node:stream/consumers"
import * as Effect from "effect/Effect"
import { orReport } from "../../../core/or-report.ts"
import { disconnected, reportUnless } from "../../../core/unexpected.ts"
import { diagnose, type ExaminedNode, type NetworkReport } from "../../network/doctor/diagnose.ts"
import type { NetworkExaminer } from "../../network/doctor/examiner.ts"
import type { StreamHeader } from "../../transport/links/links.ts"

/** The header of a stream that asks the node at its other end to send probes, or to report what arrived. */
export const doctorHeader = { type: "doctor" } as const

/**
 * Whether a node may ask about a network. Managers ask on behalf of a client, and the nodes on the network ask each
 * other. Other nodes learn nothing of its addresses, and cannot have packets sent.
 */
export const mayExamine = (
  nodeId: string,
  { networkId }: StreamHeader,
  isManager: (nodeId: string) => boolean,
  examiner: Pick<NetworkExaminer, "isOn"> | undefined,
): boolean => isManager(nodeId) || (typeof networkId === "string" && examiner?.isOn(networkId, nodeId) === true)

export interface NetworkDoctorOptions {
  readonly nodeId: () => string
  /** Returns this node's examiner, or undefined if its networks do not span hosts. `missing` then gives the reason. */
  readonly examiner: () =>
    | Pick<NetworkExaminer, "networks" | "ping" | "silentPeers" | "probe" | "probePorts" | "report">
    | undefined
  readonly missing: string | undefined
  readonly open: (nodeId: string, header: StreamHeader) => Duplex
  readonly warn: (message: string) => void
}

/** The response to GET /drydock/networks/ID/doctor. */
export interface NetworkExamination {
  readonly nodes: ReadonlyArray<ExaminedNode>
  readonly findings: ReadonlyArray<string>
}

const answer_ms = 5_000
/** How long to wait for probes to arrive. */
const travel_ms = 1_000
const atOnce_max = 8
const watch_ms = 60_000
/** The round number of the periodic check. Examinations use other numbers. */
const watchRound = 0

/**
 * Examines networks across nodes on request. It also checks periodically whether packets of other nodes arrive here.
 */
export class NetworkDoctor {
  readonly #options: NetworkDoctorOptions
  #round = watchRound
  #busy = 0
  /** The nodes from which no packets arrive. "told" means that a warning was logged. */
  #unheard = new Map<string, "new" | "told">()

  constructor(options: NetworkDoctorOptions) {
    this.#options = options
  }

  /** Examines a network: all nodes on it send probes to each other, then report what they received. */
  examine(networkId: string, nodes: ReadonlyArray<Omit<ExaminedNode, "report">>): Effect.Effect<NetworkExamination> {
    this.#round = (this.#round % 255) + 1
    const question = { networkId, round: this.#round }
    const askAll = (act: "probe" | "report") =>
      Effect.forEach(nodes, ({ nodeId }) => this.#ask(nodeId, { ...question, act }), { concurrency: 32 })
    return Effect.gen(function* () {
      const probed = yield* askAll("probe")
      yield* Effect.sleep(travel_ms)
      const reports = yield* askAll("report")
      const examined = nodes.map((node, index) => ({
        ...node,
        ...(reports[index] && { report: { ...probed[index], ...reports[index] } }),
      }))
      return { nodes: examined, findings: diagnose(examined) }
    })
  }

  /** Answers a request from another node. */
  take(header: StreamHeader, stream: Duplex): void {
    stream.on("error", () => undefined)
    const { networkId, round, act } = header
    if (typeof networkId !== "string" || typeof round !== "number" || this.#busy >= atOnce_max) {
      stream.destroy()
      return
    }
    this.#busy++
    stream.resume()
    void Effect.runPromise(Effect.result(this.#answer({ networkId, round: round & 255, act }))).then((answer) => {
      this.#busy--
      if (answer._tag === "Success") stream.end(JSON.stringify(answer.success))
      else stream.destroy()
    })
  }

  get watch(): Effect.Effect<never> {
    return Effect.forever(Effect.andThen(Effect.sleep(watch_ms), this.check))
  }

  /**
   * Warns once when nothing arrives from a node that is up. A node that is new since the last check gets time to start
   * sending.
   */
  get check(): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      const examiner = this.#options.examiner()
      const heard = new Set<string>()
      const unheard = new Map<string, { readonly networkId: string; readonly address: string; readonly port: number }>()
      for (const networkId of examiner?.networks ?? []) {
        yield* examiner?.ping(networkId, watchRound) ?? Effect.void
        // A report starts programs, so it is skipped if the failure detector has heard from every node, as it usually
        // has.
        if (examiner?.silentPeers(networkId).every((nodeId) => heard.has(nodeId))) continue
        const { device, peers } = yield* this.#answer({ networkId, round: watchRound, act: "report" })
        if (device === undefined) continue
        for (const { nodeId, dataPathAddr: address, received_bytes } of peers.filter((peer) => !peer.isTunnelled)) {
          if (received_bytes > 0) heard.add(nodeId)
          else unheard.set(nodeId, { networkId, address, port: device.port })
        }
      }
      for (const nodeId of heard) unheard.delete(nodeId)
      const before = this.#unheard
      this.#unheard = new Map([...unheard.keys()].map((nodeId) => [nodeId, before.get(nodeId) ?? "new"]))
      for (const [nodeId, { networkId, address, port }] of unheard) {
        // A node that is down sends no packets either, so only one that responds is warned about.
        if (before.get(nodeId) !== "new" || !(yield* this.#isThere(nodeId, networkId))) continue
        this.#unheard.set(nodeId, "told")
        this.#options.warn(
          `no packet from node ${nodeId} (${address}) arrives here: open UDP port ${port}, or start the daemon with --data-path tunnel`,
        )
      }
    }).pipe(orReport("cannot check the paths to other nodes"))
  }

  /** Whether another node responds, and lists this node among its peers on the network. */
  #isThere(nodeId: string, networkId: string): Effect.Effect<boolean> {
    return Effect.map(this.#ask(nodeId, { networkId, round: watchRound, act: "report" }), (report) => {
      const own = this.#options.nodeId()
      return report?.device !== undefined && report.peers.some((peer) => peer.nodeId === own)
    })
  }

  #answer({ networkId, round, act }: { networkId: string; round: number; act: unknown }) {
    const examiner = this.#options.examiner()
    const nothing: NetworkReport = { peers: [], conflicts: [] }
    if (examiner === undefined)
      return Effect.succeed({ ...nothing, missing: this.#options.missing ?? "a place in the swarm" })
    if (act !== "probe") return examiner.report(networkId, round)
    const probes = Effect.all([examiner.probe(networkId, round), examiner.probePorts(networkId)], { concurrency: 2 })
    return Effect.map(probes, ([, ports]): NetworkReport => ({ ...nothing, ...ports }))
  }

  #ask(nodeId: string, question: { networkId: string; round: number; act: "probe" | "report" }) {
    if (nodeId === this.#options.nodeId())
      return Effect.catch(this.#answer(question), () => Effect.succeed<NetworkReport | undefined>(undefined))
    return Effect.promise(async (): Promise<NetworkReport | undefined> => {
      const stream = this.#options.open(nodeId, { ...doctorHeader, ...question })
      stream.on("error", () => undefined)
      const late = setTimeout(() => stream.destroy(new Error("timed out")), answer_ms)
      try {
        stream.end()
        return JSON.parse(await text(stream))
      } catch (error) {
        reportUnless("a node has not answered the network's doctor", error, ...disconnected)
        return undefined
      } finally {
        clearTimeout(late)
      }
    })
  }
}
