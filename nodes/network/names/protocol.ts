import type { RecordChanges } from "../record.ts"
import type { AttachedContainer, CreatedContainer } from "./names.ts"

/*
 * What a daemon and the process of its name server send each other: one line of JSON for each message. Both are of the
 * same release. A daemon replaces a server of another one, so `Greeting` and "exit" must stay as they are.
 */

/** A network's bridge on this host, and where containers on it ask for names. */
export interface NamedNetwork {
  readonly id: string
  readonly bridge: string
  /** The network's gateway address, in CIDR form. */
  readonly address: string
  readonly mtu: number
}

/** The server's only message, when a daemon connects. */
export interface Greeting {
  readonly release: string
  /** The file of the network namespace in which the server listens. */
  readonly namespace: string
  /** The networks to which a daemon has connected that namespace. */
  readonly networks: ReadonlyArray<NamedNetwork>
}

export type NameServerMessage =
  /** The daemon's settings. `nameServers`, if there are any, resolve outside names instead of the host's. */
  | { readonly type: "settings"; readonly nodeId: string; readonly nameServers: ReadonlyArray<string> }
  | { readonly type: "records"; readonly changes: RecordChanges; readonly complete: boolean }
  | { readonly type: "unreachable"; readonly nodes: ReadonlyArray<string> }
  | { readonly type: "created"; readonly container: CreatedContainer }
  /** A container of this host runs, and has the rules of its virtual IPs. */
  | { readonly type: "container"; readonly container: AttachedContainer }
  | { readonly type: "container-gone"; readonly id: string }
  /** All virtual IPs for which containers have no rules yet. */
  | { readonly type: "pending"; readonly virtualIps: ReadonlyArray<string> }
  | { readonly type: "networks"; readonly networks: ReadonlyArray<NamedNetwork> }
  | { readonly type: "exit" }
