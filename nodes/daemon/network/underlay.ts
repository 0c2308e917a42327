import { nodeAddresses } from "../../../core/model/host-addresses.ts"
import type { Underlay } from "../../network/driver/underlay.ts"
import type { SwarmNode } from "../../node/swarm-node.ts"
import { parseHostPort } from "../config.ts"
import { findNat } from "./data-path-address.ts"

/**
 * What this node knows of the network between hosts: the addresses of its managers (of all nodes, on a manager), a
 * manager's join port, and any NAT.
 */
export function knownUnderlay(node: SwarmNode | undefined): Underlay {
  const { identity, manager } = node ?? {}
  const managers = (identity?.managers ?? []).flatMap(({ addr }) => parseHostPort(addr, 0)?.host ?? [])
  const all = [...(manager?.store.all("nodes") ?? [])].flatMap(nodeAddresses)
  const joinPort = manager && parseHostPort(identity?.listenAddr ?? "", 0)?.port
  const nat = identity && findNat(identity)
  return {
    nodeAddresses: [...new Set([...managers, ...all])].sort(),
    ...(joinPort && { joinPort }),
    ...(nat && { nat }),
  }
}
