import type { Dockerd } from "./dockerd.ts"

/** Devices, networks, routing and firewall rules of a host, but for what has another name each time. */
export async function hostState(engine: Dockerd): Promise<string> {
  const commands =
    "ip -o link | cut -d: -f2 | grep -v veth; nft list tables | grep drydock; ip rule; iptables -S DOCKER-USER; ip -br address show eth0"
  const host = await engine.inNamespace("sh", "-c", commands)
  return `${host}\n${await engine.docker("network", "ls", "--format", "{{.Name}}")}`
}
