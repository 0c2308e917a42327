import type { Millis } from "../../core/instant.ts"
import type { MessageFault } from "../network/message-faults.ts"
import type { Input, NetworkFaults } from "../world/input.ts"
import { type ClusterRows, draw, type HostReference, nth, type OnHost, type Planned } from "./cluster-row.ts"
import { flag, host, millis, number, oneOf, optional, share } from "./fields.ts"
import { messageRow, messageTypes } from "./messages.ts"
import type { NoArguments } from "./row.ts"

interface OnLink extends OnHost {
  readonly other: HostReference
}

/** The faults of the network. `oneWay`: only from `host` to `other`. */
export interface LinkActions {
  cut: OnLink & { readonly oneWay?: boolean }
  isolate: OnHost
  /** Ends an `isolate`. */
  rejoin: OnHost
  messages: MessageFault
  link: OnLink & {
    readonly latency_ms?: Millis
    readonly loss?: number
    readonly bandwidth?: number
    readonly oneWay?: boolean
  }
  "heal-link": OnLink
  heal: NoArguments
  network: NetworkFaults
}

const between = (input: Extract<Input, { readonly a: string }>): Planned =>
  input.a === input.b ? { skipped: "it needs two different hosts" } : [input]

const latencies = [5, 100, 700]
const losses = [0, 0.3]

export const linkRows: ClusterRows<LinkActions> = {
  cut: {
    fields: { host, other: host, oneWay: optional(flag) },
    kind: "partition",
    weight: 2,
    samples: { oneWay: [false, true] },
    apply: ({ host, other, oneWay }) => between({ type: "cut", a: host, b: other, ...(oneWay && { oneWay }) }),
    // Healing also ends `isolate`, `link` and `messages`.
    undo: () => [{ type: "heal" }],
    draws: {
      cut: draw("machines", 1, ({ host, other }) => ({ do: "cut", host, other })),
      "cut one way": draw("machines", 1, ({ host, other }) => ({ do: "cut", host, other, oneWay: true })),
    },
    ending: ({ host, other }) => ({ do: "heal-link", host, other }),
  },
  isolate: {
    fields: { host },
    kind: "partition",
    weight: 6,
    apply: ({ host }) => [{ type: "isolate", host }],
    draws: { isolate: draw("machines", 1, ({ host }) => ({ do: "isolate", host })) },
    ending: ({ host }) => ({ do: "rejoin", host }),
  },
  rejoin: { fields: { host }, apply: ({ host }) => [{ type: "rejoin", host }] },
  messages: {
    ...messageRow,
    fields: { ...messageRow.fields, message: oneOf(["any", ...messageTypes, "request"]) },
    apply: (fault) => [{ type: "messages", ...fault }],
    draws: {
      // Plans add this step by a rule of their own: see `withRepeatedRequests`.
      "repeat requests": draw("conditions", 0, ({ n }) => ({
        do: "messages",
        message: "request",
        effect: "duplicate",
        count: 20,
        late_ms: nth([2_000, 20_000], n) ?? 0,
      })),
    },
  },
  link: {
    fields: {
      host,
      other: host,
      latency_ms: optional(millis),
      loss: optional(share),
      bandwidth: optional(number("bits per second, at least 1000", 1_000)),
      oneWay: optional(flag),
    },
    needsOneOf: ["latency_ms", "loss", "bandwidth"],
    kind: "link",
    samples: { latency_ms: latencies, loss: losses },
    apply: ({ host, other, ...conditions }) => between({ type: "link", a: host, b: other, ...conditions }),
    draws: {
      link: draw("conditions", 1, ({ host, other, m }) => ({
        do: "link",
        host,
        other,
        latency_ms: nth(latencies, m) ?? 0,
        loss: nth(losses, m) ?? 0,
      })),
    },
    ending: ({ host, other }) => ({ do: "heal-link", host, other }),
  },
  "heal-link": {
    fields: { host, other: host },
    apply: ({ host, other }) => between({ type: "heal-link", a: host, b: other }),
  },
  heal: {
    fields: {},
    kind: "partition",
    apply: () => [{ type: "heal" }],
    draws: { heal: draw("machines", 2, () => ({ do: "heal" })) },
  },
  network: {
    fields: { loss: optional(share), duplication: optional(share), delay: optional(share), reorder: optional(flag) },
    apply: (faults) => [{ type: "conditions", ...faults }],
    undo: () => [{ type: "conditions" }],
    draws: {
      lossy: draw("machines", 1, ({ n }) => ({
        do: "network",
        loss: 0.3,
        duplication: 0.2,
        delay: 0.3,
        reorder: n % 2 === 0,
      })),
      calm: draw("machines", 2, () => ({ do: "network" })),
    },
  },
}
