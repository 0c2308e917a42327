import type { HostSetup } from "./setup.ts"

/**
 * A firewall of nftables' own, as firewalld makes one: what no rule knows is refused, also what containers send to their host. Another table's
 * "accept", such as an engine's, does not help against it.
 */
export const nftFirewall: HostSetup = {
  name: "nft-firewall",
  programs: ["nft"],
  boot: async ({ sh }) => {
    await sh(`nft -f - <<'END'
      table inet firewall {
        chain input {
          type filter hook input priority filter + 10; policy accept;
          ct state { established, related } accept
          ct status dnat accept
          iifname "lo" accept
          meta l4proto { icmp, ipv6-icmp } accept
          tcp dport { 22, 2377 } accept
          udp dport 4789 accept
          reject with icmpx admin-prohibited
        }
        chain forward {
          type filter hook forward priority filter + 10; policy accept;
          ct state { established, related } accept
          ct status dnat accept
          iifname != { "eth0", "public" } accept
          reject with icmpx admin-prohibited
        }
      }
END`)
  },
}
