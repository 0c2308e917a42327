// Resets connections to a task that is cut off (`Endpoint.isCutOff`). It may still run, and would acknowledge writes
// that its replacement never sees.

import { addressesOf, type NetworkView } from "../view.ts"
import { taskProbePort } from "./prober.ts"

/** The nftables table of these rules. It covers IPv4 and IPv6, and is used both in containers and on the host. */
export const cutOffTable = "inet drydock-cut-off"

/**
 * The nftables rules that reset a TCP connection to a cut-off task of another node at its client's next packet, or ""
 * if there is no such task. `matchOf` selects a network's packets on the host, whose own networks may have the same
 * addresses.
 */
export function cutOffRules(
  view: NetworkView,
  nodeId: string,
  networkIds: ReadonlyArray<string>,
  matchOf: (networkId: string) => string = () => "",
): string {
  const rules = networkIds.flatMap((id) => {
    const tasks = view.endpoints(id).filter((task) => task.isCutOff && task.nodeId !== nodeId && task.address !== "")
    // Probes are exempt, because a reset would count as their answer. Replies pass, because the task's own connections
    // do no harm here.
    const reset = `tcp dport != ${taskProbePort} ct direction original reject with tcp reset`
    return addressesOf(tasks).map(
      (address) => `${address.includes(":") ? "ip6" : "ip"} daddr ${address} ${matchOf(id)} ${reset}`,
    )
  })
  if (rules.length === 0) return ""
  // These hooks come after the translation of virtual IPs and published ports.
  const chains = ["output", "forward"].flatMap((hook) => [
    `chain ${hook} {`,
    `type filter hook ${hook} priority -5;`,
    ...rules,
    "}",
  ])
  return [removeCutOffRules, `table ${cutOffTable} {`, ...chains, "}"].join("\n")
}

export const removeCutOffRules = `table ${cutOffTable} {}\ndelete table ${cutOffTable}`
