import { mtuOption } from "../../core/model/network-mtu.ts"
import { eventually } from "../eventually.ts"
import type { HostSetup } from "./setup.ts"

/**
 * Each host in its own 10.0.x.0/24 behind a router, as clouds lay them out. The overlay is in the subnet of the second
 * host, where Docker's default pool puts it.
 */
export const routedHosts: HostSetup = { name: "routed-hosts", lan: "routed", overlay: { subnet: "10.0.2.0/25" } }

const Options = { [mtuOption]: "1400" }

/** A path with an MTU of 1400 that drops fragments. The ingress network is recreated with that MTU. */
export const smallMtu: HostSetup = {
  name: "small-mtu",
  programs: ["nft"],
  overlay: { options: Options },
  boot: async ({ sh }) => {
    await sh(`ip link set eth0 mtu 1400 && nft -f - <<'END'
      table ip path {
        chain fragments {
          type filter hook prerouting priority -450;
          iifname eth0 ip frag-off & 0x3fff != 0 drop
        }
      }
END`)
  },
  formed: async ({ managers: [manager] }) => {
    await manager?.call("DELETE", "/networks/ingress")
    // Docker's swarm removes it some time after it has answered.
    await eventually("the ingress network is recreated", async () => {
      const body = { Name: "ingress", Driver: "overlay", Ingress: true, Options }
      const { status, error } = (await manager?.call("POST", "/networks/create", { body })) ?? {}
      if (status !== 201) throw new Error(`${status} ${error}`)
    })
  },
}
