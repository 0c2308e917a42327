import type { Role } from "../../../core/model/node.ts"
import type { Envelope } from "../../protocol/envelope.ts"
import { wireLimits } from "../limits.ts"

/** Encoding, permissions and limits of one kind of envelope. */
interface Kind {
  /** Identifies the kind in a frame. Never reused. */
  readonly tag: number
  /**
   * The roles that may send this kind, by their certificates. The receiving manager checks whether the sender still is
   * a manager.
   */
  readonly from: ReadonlyArray<Role>
  /** The largest size of such an envelope, after decompression. */
  readonly bytes_max: number
  /** Largest compression ratio. Default: unlimited. */
  readonly growth_max?: number
}

const large = wireLimits.managerEnvelope_bytes
const small = { bytes_max: wireLimits.smallEnvelope_bytes, growth_max: wireLimits.workerEnvelope_growth }

/** The kinds of envelopes. Workers may only send reports, redirects and requests for images to managers. */
export const kinds: { readonly [K in Envelope["kind"]]: Kind } = {
  raft: { tag: 1, from: ["manager"], bytes_max: large },
  forward: { tag: 2, from: ["manager"], bytes_max: large },
  forwarded: { tag: 3, from: ["manager"], bytes_max: large },
  agent: { ...small, tag: 4, from: ["manager", "worker"], bytes_max: wireLimits.workerEnvelope_bytes },
  dispatch: { tag: 5, from: ["manager"], bytes_max: large },
  logs: { tag: 6, from: ["manager"], bytes_max: large },
  join: { ...small, tag: 7, from: ["manager"] },
  redirect: { ...small, tag: 8, from: ["manager", "worker"] },
  fetch: { ...small, tag: 9, from: ["manager", "worker"] },
  fetched: { tag: 10, from: ["manager"], bytes_max: large },
  disk: { ...small, tag: 11, from: ["manager"] },
}

const byTag: ReadonlyMap<number, Envelope["kind"]> = new Map(
  (
    [
      "raft",
      "forward",
      "forwarded",
      "agent",
      "dispatch",
      "logs",
      "join",
      "redirect",
      "fetch",
      "fetched",
      "disk",
    ] as const satisfies ReadonlyArray<Envelope["kind"]>
  ).map((kind) => [kinds[kind].tag, kind]),
)

export const kindOf = (tag: number): Envelope["kind"] | undefined => byTag.get(tag)

export const maySend = (role: Role, kind: Envelope["kind"]): boolean => kinds[kind].from.includes(role)

/** Cost of an envelope for rate limits, besides its size. A registration writes a log entry and sends all tasks. */
export const rateCost = (envelope: Envelope): number =>
  envelope.kind === "agent" && envelope.message.type === "register" ? wireLimits.registration_envelopes : 1
