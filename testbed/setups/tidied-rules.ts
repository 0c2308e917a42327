import type { HostSetup, TestHost } from "./setup.ts"

/**
 * Removes all rules that are not the kernel's, as systemd-networkd does with `ip rule`s when it starts, and administrators do with those of
 * the firewall.
 */
const tidy = async ({ sh }: TestHost): Promise<void> => {
  // Who would be locked out otherwise sees to that first.
  await sh(`iptables -w -P INPUT ACCEPT
    iptables -w -F
    iptables -w -F DOCKER-USER 2>/dev/null
    for family in -4 -6; do
      ip $family rule | grep -vE 'lookup (local|main|default)' | while IFS=: read -r pref rule; do
        ip $family rule del pref "$pref" 2>/dev/null
      done
    done
    true`)
}

export const tidiedRules: HostSetup = { name: "tidied-rules", prepare: tidy, disturb: tidy }
