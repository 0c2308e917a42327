import type { NodeDescription } from "../../node.ts"

/*
 * What a node offers for the compose keys that travel in labels. It reports this in engine labels, which managers of
 * any release store.
 */

/** Kinds of access to the host that a daemon can allow with `--allow`. */
export const allowances = ["privileged", "devices", "host-namespaces"] as const
export type Allowance = (typeof allowances)[number]

/**
 * The feature that a simulated node of Docker's swarm reports instead of real ones, because it ignores these labels.
 */
export const ignoresLabels = "ignores-labels"

/** The engine labels of an offer. Each value is a comma-separated list. */
export const offerLabels = {
  features: "drydock.features",
  allowed: "drydock.allow",
  runtimes: "drydock.runtimes",
  /** The node's devices: paths, `/dev/folder/*` for a folder with too many to name, CDI names, and `amdDriver`. */
  devices: "drydock.devices",
  /** The numbers of the NVIDIA GPUs that the engine can hand out. */
  gpus: "drydock.gpus",
  addresses: "drydock.addresses",
} as const

/** The entry in a node's devices which says that its engine hands out GPUs with the AMD driver. */
export const amdDriver = "driver:amd"

type ListName = keyof typeof offerLabels

export type Offer = { readonly [Name in ListName]: ReadonlyArray<string> } & { readonly cpus: number }

/** The part of a node's description that holds its offer. */
export interface Offering {
  readonly Engine?: Pick<NodeDescription["Engine"], "Labels">
  readonly Resources?: { readonly NanoCPUs?: number }
}

const offers = new WeakMap<Offering, Offer>()

export function offerOf(description: Offering): Offer {
  const known = offers.get(description)
  if (known) return known
  const list = (name: ListName): ReadonlyArray<string> =>
    (description.Engine?.Labels?.[offerLabels[name]] ?? "").split(",").filter((item) => item !== "")
  const offer: Offer = {
    features: list("features"),
    allowed: list("allowed"),
    runtimes: list("runtimes"),
    devices: list("devices"),
    gpus: list("gpus"),
    addresses: list("addresses"),
    cpus: (description.Resources?.NanoCPUs ?? 0) / 1e9,
  }
  offers.set(description, offer)
  return offer
}

/** Builds the engine labels for an offer's lists. An empty list gets no label. */
export function labelsFor(lists: Partial<Pick<Offer, ListName>>): Readonly<Record<string, string>> {
  const labels: Record<string, string> = {}
  for (const [name, label] of Object.entries(offerLabels)) {
    const items: ReadonlyArray<string> = Reflect.get(lists, name) ?? []
    if (items.length > 0) labels[label] = items.join(",")
  }
  return labels
}

const labelNames: ReadonlyArray<string> = Object.values(offerLabels)

export const withoutOffer = (labels: Readonly<Record<string, string>>): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(labels).filter(([name]) => !labelNames.includes(name)))

/** The entry in a node's features which says that its engine is simulated. */
export const simulatedMark = "simulated"

/** The container keys that change what a simulated container sees. */
export const simulatedKeys: ReadonlyArray<string> = ["NetworkMode", "Privileged", "ShmSize", "Tmpfs"]
