// What a scenario needs of a swarm, real or simulated.
import type { Availability, Node, Service } from "../../core/model/index.ts"

/** A task's container that has started. Times are those of `Runner.now`. */
export interface Life {
  readonly node: string
  /** As `docker ps` shows it: "shop_web.1.<task ID>". */
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  readonly from: number
  /** Undefined while it runs. */
  until?: number
}

export type Command =
  | { readonly do: "deploy"; readonly text: string }
  | { readonly do: "remove stack" }
  | { readonly do: "scale"; readonly service: string; readonly replicas: number }
  | { readonly do: "set availability"; readonly node: string; readonly availability: Availability }
  | { readonly do: "label"; readonly node: string; readonly label: string; readonly isSet: boolean }

export interface Listing {
  readonly services: ReadonlyArray<Service>
  readonly nodes: ReadonlyArray<Node>
}

export interface Runner {
  /** The first leader, and then the two others. */
  readonly nodes: ReadonlyArray<string>
  /** In milliseconds. */
  readonly now: number
  /** Read from the engines, not from the managers. */
  readonly lives: ReadonlyArray<Life>
  wait(span_ms: number): Promise<void>
  /** Sends a command to a manager, and does not wait for tasks. Returns its error, if any. */
  send(command: Command): Promise<string | undefined>
  /** Undefined if no manager responds. */
  list(): Promise<Listing | undefined>
  setCut(node: string, isCut: boolean): Promise<void>
  setEngine(node: string, isRunning: boolean): Promise<void>
}
