import * as Effect from "effect/Effect"
import { apiError } from "../../../core/errors.ts"
import type { FoundMark } from "../../../core/model/data/volume-mark.ts"
import { volumeLabel } from "../../../core/model/labels/volume-labels.ts"
import { shellWord } from "../../../core/shell-word.ts"
import type { Gateway, LocalView } from "../backend.ts"
import { listAt, objectAt } from "../http/json.ts"

/* Protects the cluster's data from plain docker commands. For the volumes that it has or had, a node decides by its own orders. */

type NodeOrders = Pick<LocalView, "volumeOrders">

/** An unused volume that the engine would prune. */
export interface UnusedVolume {
  readonly name: string
  readonly mark: FoundMark
}

export interface PrunePlan {
  readonly remove: ReadonlyArray<string>
  /** One warning for each volume that is kept. */
  readonly warnings: ReadonlyArray<string>
}

/** Decides which unused volumes a prune removes. `all` means that the prune is for named volumes too. */
export function planPrune(local: NodeOrders, unused: ReadonlyArray<UnusedVolume>, all: boolean): PrunePlan {
  const remove: Array<string> = []
  const warnings: Array<string> = []
  for (const volume of unused) {
    const reason = reasonToKeep(local, volume, all)
    if (reason === undefined) remove.push(volume.name)
    else warnings.push(`volume ${volume.name} was not pruned: ${reason}. To delete it, use 'docker volume rm'`)
  }
  return { remove, warnings }
}

function reasonToKeep({ volumeOrders }: NodeOrders, { name, mark }: UnusedVolume, all: boolean): string | undefined {
  const orders = volumeOrders?.(name) ?? []
  for (const order of orders) {
    if (order.type === "guard" && order.services.length > 0) return `it has the data of ${order.services.join(", ")}`
    if (order.type === "watch" && order.isFolder) return "it is a data folder of a project"
    if (order.type === "watch" && order.isNeeded) return "it may be the last copy of a service's data"
    if (order.type === "import") return "an import has yet to set it aside"
    if (order.type === "send" || order.type === "install" || order.type === "merge") return "it is being moved"
  }

  // An adopted volume is anonymous only to its engine.
  if (orders.length > 0) return all ? undefined : "the cluster keeps it like a named volume"
  const wasHome = typeof mark === "object" && mark.left === undefined
  return wasHome ? "it is protected, and no manager has said that it is unused" : undefined
}

/**
 * Fails if a new container would get an old or empty volume in place of data that is on another node, unless its label
 * asks for per-node volumes.
 */
export const checkMountedVolumes = Effect.fnUntraced(function* (
  gateway: Gateway,
  body: unknown,
  hasVolume: (name: string) => Effect.Effect<boolean>,
) {
  if (objectAt(body, "Labels")[volumeLabel] === "per-node") return
  const { volumeOrders, swarm } = gateway.local()

  for (const name of volumesIn(objectAt(body, "HostConfig"))) {
    const refuse = (fact: string, override: string) =>
      Effect.fail(
        apiError(
          409,
          `volume ${name} ${fact}. Run the container there, or use 'drydock volume export ${shellWord(name)}'. ` +
            `To ${override} anyway, add --label ${volumeLabel}=per-node`,
        ),
      )

    const [moved] = (volumeOrders?.(name) ?? []).flatMap((order) => (order.type === "watch" && order.home) || [])
    if (moved)
      return yield* refuse(`has moved to ${moved}, so here it would be outdated or empty`, "mount this node's copy")

    if (swarm === "inactive" || gateway.nodes === undefined || (yield* hasVolume(name))) continue
    const home = yield* gateway.nodes.homeElsewhere(name)
    if (home) return yield* refuse(`is on ${home}, so here it would be empty`, "create it on this node")
  }
})

function volumesIn(host: ReturnType<typeof objectAt>): ReadonlyArray<string> {
  const sources = [
    ...listAt(host, "Binds").map((bind) => String(bind).split(":")[0] ?? ""),
    ...listAt(host, "Mounts").map((mount) => String(objectAt(mount).Source ?? "")),
  ]
  return sources.filter((source) => /^[a-zA-Z0-9][\w.-]{0,254}$/.test(source))
}
