import { readFile } from "node:fs/promises"
import * as Effect from "effect/Effect"
import type { Network } from "../../../core/model/network.ts"
import { reporting, reportUnless, unreadable } from "../../../core/unexpected.ts"
import { hostCommand } from "../driver/commands.ts"
import { bridgeName } from "../driver/overlay.ts"

export const missingNatAdvice =
  "may not reach the outside: Docker's NAT rule is missing, as after 'nft flush ruleset' or a restart of nftables. Restart Docker on that host"

/**
 * A script that lists the NAT rules. The engine uses iptables, iptables-legacy or nftables. The legacy backend is read
 * only if it is in use, because reading would load it.
 */
const listNatRules = `{
  iptables -w -t nat -S POSTROUTING
  grep -q nat /proc/net/ip_tables_names && iptables-legacy -w -t nat -S POSTROUTING
  nft list table ip docker-bridges
  nft list chain ip nat POSTROUTING
} 2>/dev/null; true`

/** The bridges of those networks that should have outside access, and lack the engine's NAT rule for it. */
export const bridgesWithoutNat: (networks: ReadonlyArray<Network>) => Effect.Effect<ReadonlyArray<string>> =
  Effect.fnUntraced(
    function* (networks) {
      const bridges = networks.filter(needsNat).map(({ ID }) => bridgeName(ID))
      if (bridges.length === 0) return []
      if (yield* Effect.promise(leavesRulesToAdministrator)) return []
      const rules = (yield* hostCommand("sh", ["-c", listNatRules]))
        .split("\n")
        .filter((rule) => /masquerade|snat/i.test(rule))
      return bridges.filter((bridge) => !rules.some((rule) => rule.includes(bridge)))
    },
    Effect.catch((error) => Effect.succeed(reportUnless("cannot list the NAT rules", error) ?? [])),
  )

/** Whether Docker's settings or its command line turn off its rules. */
async function leavesRulesToAdministrator(): Promise<boolean> {
  const read = async (path: string): Promise<string> =>
    (await readFile(path, "utf8").catch(reporting(`cannot read ${path}`, ...unreadable))) ?? ""
  const pid = Number.parseInt(await read("/var/run/docker.pid"), 10)
  const settings = (await read("/etc/docker/daemon.json")) + (pid ? await read(`/proc/${pid}/cmdline`) : "")
  return /"(iptables|ip-masq)"\s*:\s*false|--(iptables|ip-masq)=(false|0)/.test(settings)
}

const needsNat = ({ Spec }: Network): boolean =>
  !Spec.Internal && !Spec.Ingress && Spec.Options?.["com.docker.network.bridge.enable_ip_masquerade"] !== "false"
