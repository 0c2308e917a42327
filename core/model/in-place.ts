// A project that runs in place has its relative paths as bind mounts of one folder on one node.

import type { Labels } from "./common.ts"
import type { Service, ServiceSpec } from "./service.ts"

export interface Checkout {
  readonly NodeID: string
  /** The node's host name, so that messages can show it even after the node was removed. */
  readonly Hostname: string
  /** The project's folder, without symbolic links. */
  readonly Folder: string
}

/** The label of a service that mounts files of the checkout. Its value is "NODE_ID:FOLDER". */
export const inPlaceLabel = "drydock.in-place"

export function checkoutOf(labels: Labels = {}): Omit<Checkout, "Hostname"> | undefined {
  const [, NodeID, Folder] = /^([^:]+):(\/.*)$/s.exec(labels[inPlaceLabel] ?? "") ?? []
  return NodeID && Folder ? { NodeID, Folder } : undefined
}

/** The placement constraint that keeps a service on the node with the checkout. */
export const constraintFor = ({ NodeID }: Checkout): string => `node.id==${NodeID}`

/** Whether two checkouts are the same. Undefined stands for a project that does not run in place. */
export const isSameCheckout = (a: Checkout | undefined, b: Checkout | undefined): boolean =>
  a?.NodeID === b?.NodeID && a?.Folder === b?.Folder

export const describeCheckout = ({ Folder, Hostname }: Checkout): string => `${Folder} on ${Hostname}`

export const otherCheckoutError = (stack: string, checkout: Checkout): string =>
  `project ${stack} runs in place, in ${describeCheckout(checkout)}. Run 'drydock deploy' in that folder. To stop using the folder, run 'drydock deploy --in-place=false'`

/**
 * Whether a service's last update has moved it into, out of or between checkouts, so that a rollback would give it
 * other data.
 */
export const hasSwitchedCheckout = ({ Spec, PreviousSpec = Spec }: Service): boolean =>
  Spec.Labels?.[inPlaceLabel] !== PreviousSpec.Labels?.[inPlaceLabel]

/**
 * A job's label with a digest for each path of the checkout that it or a waiting service mounts, as "KEY=DIGEST
 * KEY=DIGEST".
 */
export const sourcesLabel = "drydock.sources"

export const sourcesOf = (spec: ServiceSpec | undefined): ReadonlyMap<string, string> =>
  new Map(
    Array.from(spec?.Labels?.[sourcesLabel]?.matchAll(/([^\s=]{1,64})=(\w+)/g) ?? [], ([, key = "", digest = ""]) => [
      key,
      digest,
    ]),
  )

/** Whether the digest of a mounted path has changed. A path that gets its first digest does not count. */
export function haveOtherSources(before: ServiceSpec, after: ServiceSpec): boolean {
  const known = sourcesOf(before)
  return [...sourcesOf(after)].some(([key, digest]) => (known.get(key) ?? digest) !== digest)
}
