import type { NetworkRecord } from "../network/record.ts"

/*
 * Replicas have the same spec, secrets and configs. A node gets each such value once, under a number, and keeps it
 * while a task of its session uses it. An assignment message that is still large is sent in pages, one at a time. All
 * pages have the message's sequence number, and the node acts only on the whole message.
 */

export interface AssignmentPage {
  readonly index: number
  /**
   * Whether this is the last page. That page is sent with the message's other fields, and earlier ones without them.
   */
  readonly isLast: boolean
  readonly items: ReadonlyArray<PageItem>
}

export type PageItem =
  | { readonly type: "value"; readonly number: number; readonly value: unknown }
  /** Tells the node that no task uses the value any more. */
  | { readonly type: "forget"; readonly number: number }
  /** An element of `assign`, with numbers in place of its large values. */
  | { readonly type: "task"; readonly assignment: Sharing }
  /** An element of `networks.put`. */
  | { readonly type: "record"; readonly record: NetworkRecord }

/** The fields of an assignment whose values several tasks may have in common. */
export interface Sharing {
  readonly spec: unknown
  readonly serviceLabels?: unknown
  readonly ports?: unknown
  readonly secrets?: ReadonlyArray<{ readonly id: string; readonly spec: unknown }>
  readonly configs?: ReadonlyArray<{ readonly id: string; readonly spec: unknown }>
  readonly networks?: ReadonlyArray<unknown>
}

/** A copy of the assignment, in which `replace` has been applied to each value that other tasks may share. */
export function replaceShared(assignment: Sharing, replace: (value: unknown) => unknown): Sharing {
  const { spec, serviceLabels, ports, secrets, configs, networks } = assignment
  return {
    ...assignment,
    spec: replace(spec),
    ...(serviceLabels !== undefined && { serviceLabels: replace(serviceLabels) }),
    ...(ports !== undefined && { ports: replace(ports) }),
    ...(secrets && { secrets: secrets.map(({ id, spec }) => ({ id, spec: replace(spec) })) }),
    ...(configs && { configs: configs.map(({ id, spec }) => ({ id, spec: replace(spec) })) }),
    ...(networks && { networks: networks.map(replace) }),
  }
}
