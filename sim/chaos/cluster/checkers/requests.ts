import type { Instant } from "../../../../core/instant.ts"
import { limits } from "../../../../core/limits.ts"
import { replicasOf } from "../../../../core/model/defaults.ts"
import type { ServiceSpec } from "../../../../core/model/service.ts"
import type { Reader } from "../../../../core/store/reader.ts"
import type { ControlRequest } from "../../../../nodes/manager/controlapi/request.ts"
import { versionOf } from "../../../actions/stacks.ts"
import type { Checker, CommittedEntry, ObservedEngines, SentMessage } from "../observation.ts"
import { type OperatorRequest, outcomeOf } from "../operator-requests.ts"
import { cycle_ms_max } from "../overdue-nodes.ts"

/** The operations whose second execution is refused, because the name or the version has changed. */
const unrepeatable: ReadonlySet<ControlRequest["op"]> = new Set([
  "service.create",
  "service.update",
  "service.remove",
  "node.update",
  "config.update",
  "network.create",
  "network.remove",
] as const)

/** Checks that a forwarded write that has succeeded is not refused when it is sent again, even by the next leader. */
export class ExecutedOnce implements Checker {
  readonly name = "executed once"
  isTested = false
  readonly #writes = new Map<
    string,
    { readonly op: ControlRequest["op"]; readonly sentAt: Instant; hasSucceeded: boolean }
  >()

  sent({ at, envelope, isFromLeader }: SentMessage): string | undefined {
    if (envelope.kind === "forward" && unrepeatable.has(envelope.request.op) && !this.#writes.has(envelope.id))
      this.#writes.set(envelope.id, { op: envelope.request.op, sentAt: at, hasSucceeded: false })
    if (envelope.kind !== "forwarded" || envelope.outcome.type !== "answered") return undefined

    // After the timeout nobody waits for an answer, so the leader need not remember it.
    const write = this.#writes.get(envelope.id)
    if (write === undefined || at - write.sentAt > limits.requestTimeout_ms) return undefined

    const outcome = outcomeOf(write.op, envelope.outcome.answer)
    const isRepeated = write.hasSucceeded && isFromLeader
    write.hasSucceeded ||= outcome === "acknowledged"
    this.isTested ||= isRepeated
    return isRepeated && outcome === "refused"
      ? `a forwarded ${write.op} succeeded, and was refused when it arrived again`
      : undefined
  }
}

/**
 * Checks that every acknowledged request shows in some committed state, unless it overlapped with another. The other
 * checkers cover what follows from it.
 */
export class RequestsTakeEffect implements Checker {
  readonly name = "requests take effect"
  readonly #requests: ReadonlyArray<OperatorRequest>
  readonly #acknowledgedAt = new Map<OperatorRequest, Instant>()
  readonly #settled = new Set<OperatorRequest>()

  constructor(requests: ReadonlyArray<OperatorRequest>) {
    this.#requests = requests
  }

  committed({ after }: CommittedEntry): undefined {
    // Concurrent requests are not checked, because one can overwrite another within an entry, before any state shows
    // it.
    const open = this.#requests.filter(({ outcome }) => outcome === "unknown")
    if (open.length > 1) for (const sent of open) this.#settled.add(sent)

    for (const sent of this.#requests)
      if (!this.#settled.has(sent) && showsEffect(after, sent.request)) this.#settled.add(sent)
  }

  engines({ store, quorumTime }: ObservedEngines): string | undefined {
    for (const sent of this.#requests) {
      if (sent.outcome !== "acknowledged" || this.#settled.has(sent)) continue
      const since = this.#acknowledgedAt.get(sent) ?? quorumTime
      this.#acknowledgedAt.set(sent, since)

      // With slow disks, an answer can come before any manager has applied its entry.
      if (showsEffect(store, sent.request)) this.#settled.add(sent)
      else if (quorumTime - since > cycle_ms_max)
        return `a ${sent.request.op} was acknowledged, but has not taken effect`
    }
    return undefined
  }
}

/** Whether the store shows a request's effect. Also true for a request whose effect is not known here. */
function showsEffect(store: Reader, request: ControlRequest): boolean {
  const specNamed = (name: string) => store.find("services", "name", name)[0]?.Spec

  switch (request.op) {
    case "service.remove":
      return specNamed(request.name) === undefined && store.get("services", request.name) === undefined
    case "node.update": {
      const node = store.get("nodes", request.name)
      return node === undefined || node.Spec.Availability === request.spec.Availability
    }
    case "service.update": {
      const service = store.get("services", request.name)
      if (service === undefined || hasAskedValues(service.Spec, request.spec)) return true
      // A rollback ignores the spec that comes with it, and an update may fail in the entry that begins it.
      return service.UpdateStatus?.State.startsWith("rollback") ?? request.rollback
    }
    case "stack.deploy":
      return request.stack.Services.filter(versionOf).every((asked) => {
        const stored = specNamed(asked.Name)
        return stored && versionOf(stored) === versionOf(asked) && replicasOf(stored) === replicasOf(asked)
      })
    default:
      return true
  }
}

function hasAskedValues(stored: ServiceSpec, asked: ServiceSpec): boolean {
  const replicas = stored.Mode?.Replicated?.Replicas
  return (
    (asked.Mode?.Replicated?.Replicas ?? replicas) === replicas &&
    (asked.TaskTemplate.ForceUpdate ?? 0) === (stored.TaskTemplate.ForceUpdate ?? 0)
  )
}
