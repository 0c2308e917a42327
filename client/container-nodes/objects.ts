// Creates and removes a cluster's objects on the outer engine. Each has the cluster's ID in a label.

import ipaddr from "ipaddr.js"
import { mtuOption } from "../../core/model/network-mtu.ts"
import * as api from "../api/index.ts"
import { at, type Engine, type RequestOptions } from "../engine-client.ts"
import { CliError, ifAnswered, ResponseError, unlessGone } from "../errors.ts"

/**
 * The label that marks a cluster's objects, for each command that creates clusters. The labels differ, so that a
 * rehearsal never takes a node of `up` for a leftover.
 */
export const ownerLabels = { up: "drydock.up", rehearsal: "drydock.rehearsal" } as const
export const nodeLabel = "drydock.node"
export const addressLabel = "drydock.node.address"

export interface ClusterId {
  readonly owner: keyof typeof ownerLabels
  readonly id: string
}

export const newClusterId = (owner: ClusterId["owner"]): ClusterId => ({
  owner,
  id: crypto.randomUUID().replaceAll("-", "").slice(0, 12),
})

export const prefixOf = ({ owner, id }: ClusterId): string => `drydock-${owner}-${id}`

export const containerNameOf = (cluster: ClusterId, node: string): string => `${prefixOf(cluster)}-${node}`

export const labelsOf = ({ owner, id }: ClusterId): Record<string, string> => ({ [ownerLabels[owner]]: id })

export const belongingTo = ({ owner, id }: ClusterId): RequestOptions => ({
  query: { all: true },
  filters: [["label", `${ownerLabels[owner]}=${id}`]],
})

/** The outer volume that holds all volumes of a node. */
export const dataVolumeOf = (cluster: ClusterId, node: string): string => `${prefixOf(cluster)}-${node}-volumes`

export interface NodeOptions {
  readonly names: ReadonlyArray<string>
  readonly image: string
  /** Whether the nodes can reach nothing but each other. */
  readonly isClosed: boolean
  /** Variables for the daemons, as NAME=VALUE. */
  readonly env: ReadonlyArray<string>
}

/** Creates the network and the containers, and starts none. */
export async function createNodes(engine: Engine, cluster: ClusterId, options: NodeOptions): Promise<void> {
  const network = prefixOf(cluster)
  const { subnet, outerMtu } = await createNetwork(engine, cluster, options.isClosed)
  const [a, b, c, first = 0] = ipaddr.IPv4.networkAddressFromCIDR(subnet).octets
  const Labels = labelsOf(cluster)
  const volume = (Source: string, Target: string) => ({ Type: "volume", Source, Target, VolumeOptions: { Labels } })

  for (const [i, node] of options.names.entries()) {
    const name = containerNameOf(cluster, node)
    const address = [a, b, c, first + 2 + i].join(".")
    const HostConfig = {
      Privileged: true,
      CgroupnsMode: "private",
      NetworkMode: network,
      // A closed node is its own DNS server, because some engines forward queries from an internal network to the
      // host's servers.
      ...(options.isClosed && { Dns: [address], DnsSearch: ["."] }),
      // As on a host, /run and /tmp are empty after a restart.
      Tmpfs: { "/run": "exec", "/tmp": "exec" },
      Mounts: [
        volume(`${name}-engine`, "/var/lib/docker"),
        volume(dataVolumeOf(cluster, node), "/var/lib/docker/volumes"),
        volume(`${name}-daemon`, "/var/lib/drydock"),
      ],
      LogConfig: { Type: "local" },
    }
    const body = {
      Image: options.image,
      Hostname: node,
      Entrypoint: ["sh", "/opt/drydock/boot.sh"],
      Cmd: [subnet, "--advertise-addr", address],
      Env: [...options.env, ...(outerMtu < usualMtu && !options.isClosed ? [`OUTER_MTU=${outerMtu}`] : [])],
      Labels: { ...Labels, [nodeLabel]: node, [addressLabel]: address },
      StopSignal: "SIGTERM",
      StopTimeout: 60,
      HostConfig,
      NetworkingConfig: { EndpointsConfig: { [network]: { IPAMConfig: { IPv4Address: address } } } },
    }
    await api.createContainer(engine, { query: { name }, body })
  }
}

const attempts_max = 10

/** The MTU that overlay networks expect between the nodes. */
const usualMtu = 1_500

/**
 * Creates the network of the nodes. A node must keep its address through a restart, and engines allow fixed addresses
 * only in a subnet that the user has named. So the engine first chooses one, and the network is then created again with
 * it.
 */
async function createNetwork(
  engine: Engine,
  cluster: ClusterId,
  isClosed: boolean,
): Promise<{ subnet: string; outerMtu: number }> {
  const body = {
    Name: prefixOf(cluster),
    Labels: labelsOf(cluster),
    EnableIPv6: false,
    Internal: isClosed,
    // An internal network still reaches its host, unless the host has no address on it.
    Options: isClosed ? { "com.docker.network.bridge.inhibit_ipv4": "true" } : {},
  }
  const bridge = await ifAnswered(api.inspectNetwork(engine, "bridge"))
  for (let attempt = 1; ; attempt++) {
    const { Id } = await api.createNetwork(engine, { body })
    const chosen = await api.inspectNetwork(engine, Id)
    // Use the lower MTU, because an engine has one setting for its default bridge, and another for new networks.
    const outerMtu = Math.min(...[bridge, chosen].map((network) => Number(network?.Options?.[mtuOption]) || usualMtu))
    const Subnet = chosen.IPAM.Config?.[0]?.Subnet
    await engine.delete(at("networks", Id))
    if (Subnet === undefined) throw new CliError("the engine has given the nodes' network no subnet")
    try {
      const Options = { ...body.Options, [mtuOption]: String(usualMtu) }
      await api.createNetwork(engine, { body: { ...body, Options, IPAM: { Config: [{ Subnet }] } } })
      return { subnet: Subnet, outerMtu }
    } catch (error) {
      // Another network may have taken the subnet meanwhile.
      if (!(error instanceof ResponseError) || attempt === attempts_max) throw error
    }
  }
}

/** Removes the nodes, their network, and their volumes except those in `kept`. */
export async function removeNodes(engine: Engine, cluster: ClusterId, kept: ReadonlyArray<string> = []): Promise<void> {
  const own = belongingTo(cluster)
  const nodes = (await api.listContainers(engine, own)).filter(({ Labels }) => Labels?.[nodeLabel])
  await Promise.all(nodes.map(({ Id }) => removeContainer(engine, Id)))

  for (const { Name } of await api.listVolumes(engine, own))
    if (!kept.includes(Name)) await unlessGone(engine.delete(at("volumes", Name)))
  for (const { Id } of await api.listNetworks(engine, own)) await unlessGone(engine.delete(at("networks", Id)))
}

export const removeContainer = (engine: Engine, id: string): Promise<void> =>
  unlessGone(engine.delete(at("containers", id), { query: { force: true, v: true } }))
