import * as Result from "effect/Result"
import { stagedName } from "../../../core/model/data/volume-import.ts"
import { exportSource, importTarget } from "../../../scheduler/volumes/archives.ts"
import { OrchestrationViolation } from "../../../sim/chaos/cluster/observation.ts"
import type { Cluster } from "../../../sim/cluster/cluster.ts"
import { plainVolume } from "../../../sim/docker/engine/volumes/mounts.ts"
import { packVolume } from "../../../sim/docker/engine/volumes/volume-archives.ts"
import { inspect } from "../../../sim/docker/engine/volumes/volume-host.ts"
import type { Host } from "../../../sim/world/host.ts"
import { readLatest, type Write } from "./copies.ts"
import type { Ledger } from "./ledger.ts"
import type { CopyChoice } from "./protection.ts"

/** Sequences of steps on one volume. */
export const archiveSequences = [
  ["export volume", "import volume", "export volume"],
  ["export volume", "move volume", "import at any host", "move back", "export volume"],
  ["export volume", "crash home", "import volume", "repair host", "export volume"],
  ["export volume", "import volume", "crash home", "repair host"],
  ["export volume", "import at any host", "prune any host", "drain home", "activate any"],
  ["export volume", "remove writer", "import at any host", "deploy with label"],
  ["export volume", "keep writing at home", "import volume", "use any copy"],
  [
    "move volume",
    "export volume",
    "scale to 0",
    "prune home",
    "look at home",
    "export volume",
    "import volume",
    "scale to 1",
  ],
] as const

const isReachable = (host: Host | undefined): host is Host => host?.hasEngine === true && !host.conditions.isFrozen

/**
 * Exports and imports volumes in the same steps as the API's routes. It checks "exports its data": an export has all
 * that a task would have to find. The ledger checks that an import loses no write.
 */
export class Archives {
  readonly counts = { exports: 0, imports: 0 }
  readonly #cluster: Cluster
  readonly #ledger: Ledger
  /** The last export of each volume, in base 64. */
  readonly #saved = new Map<string, { readonly archive: string; readonly latest: Write }>()
  #uploads = 0

  constructor(cluster: Cluster, ledger: Ledger) {
    this.#cluster = cluster
    this.#ledger = ledger
  }

  export(name: string): undefined {
    const leader = this.#cluster.world.leader()
    if (leader === undefined) return
    this.#cluster.apply(
      { type: "request", host: leader.name, request: { op: "volume.homes", name } },
      { answer: (answer) => void (Result.isSuccess(answer) && this.#save(leader, name)) },
    )
  }

  /** Imports the last export of a volume. Without `chosen`, the manager chooses the node. */
  import(name: string, chosen?: Host): undefined {
    const { world } = this.#cluster
    const leader = world.leader()
    const store = leader?.manager?.store
    const saved = this.#saved.get(name)
    if (!leader || !store || !saved) return
    const target = Result.getOrUndefined(importTarget(store, name, chosen && store.get("nodes", chosen.nodeId)))
    const host = target && world.host(target.ID)
    if (!isReachable(host)) return

    const id = `i${++this.#uploads}`
    const volume = plainVolume(stagedName(name, id), world.now)
    this.#cluster.apply({
      type: "engine",
      host: host.name,
      request: { op: "create-volume", volume, archive: saved.archive },
    })

    const choice: CopyChoice = { latest: saved.latest, askedAt: world.now }
    const choices = this.#ledger.intent.protections.get(name)?.choices
    choices?.add(choice)
    this.#cluster.apply(
      { type: "request", host: leader.name, request: { op: "volume.import", name, node: host.nodeId, id } },
      {
        answer: (answer) => {
          if (Result.isSuccess(answer)) {
            choice.acceptedAt = world.now
            this.counts.imports++
          } else if (answer.failure.status < 500) choices?.delete(choice)
        },
      },
    )
  }

  #save({ manager }: Host, name: string): void {
    const { world } = this.#cluster
    const source = manager && Result.getOrUndefined(exportSource(manager.store, name))
    const host = source && world.host(source.nodeId)
    if (!isReachable(host)) return
    const request = { name, id: "", expected: source?.expected, pause_ms_max: 0 }
    const packed = packVolume(host.engine, request, inspect(host.engine, request))
    if (Result.isFailure(packed)) return

    const latest = readLatest(host, name)
    const protection = this.#ledger.intent.protections.get(name)
    if (protection && !protection.allows(world.now, latest)) {
      const what = `the export of ${name} from ${host.name} lacks write ${protection.required}`
      throw new OrchestrationViolation("exports its data", world.now, what)
    }
    this.#saved.set(name, { archive: packed.success.toString("base64"), latest })
    this.counts.exports++
  }
}
