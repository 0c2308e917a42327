// Tests a stack's host names and ports on its cluster, including those of services without a running container.
import { seconds } from "../core/instant.ts"
import type { ServiceSpec } from "../core/model/index.ts"
import { serviceIdLabel } from "../nodes/agent/container-request.ts"
import type { Rehearsal } from "./rehearsal.ts"
import { followLinks, type Hosts, type Links } from "./wiring.ts"

const probeTimeout = seconds(30)

/** The spec of a probe: an idle container on the networks of a service, without that service's DNS names. */
const probeOf = ({ TaskTemplate: { ContainerSpec = {}, Networks = [] } }: ServiceSpec, Name: string): ServiceSpec => ({
  Name,
  TaskTemplate: {
    ContainerSpec: {
      Image: "busybox",
      Command: ["sleep", "infinity"],
      Hostname: ContainerSpec.Hostname ?? "",
      Labels: ContainerSpec.Labels ?? {},
      StopSignal: "SIGKILL",
    },
    Networks: Networks.map(({ Target = "" }) => ({ Target })),
  },
})

/**
 * Tests the host names and ports that each service uses. A finished job, or a service that has no replica or does not
 * start, gets a temporary probe to connect from.
 */
export function probeLinks(rehearsal: Rehearsal, hosts: Hosts): Links {
  const { cluster } = rehearsal
  const names = new Map(
    [...(cluster.world.bestStore()?.all("services") ?? [])].map(({ ID, Spec }) => [ID, rehearsal.shortName(Spec.Name)]),
  )
  const follow = (some: Hosts): Links =>
    followLinks(cluster.world, some, ({ Request }) => names.get(Request.labels[serviceIdLabel] ?? "") ?? "")
  const links = follow(hosts)
  const missing = new Map(
    [...hosts].filter(([name, wires]) => !Object.hasOwn(links, name) && Object.values(wires).flat().length > 0),
  )
  if (missing.size === 0 || cluster.leader() === undefined) return links
  const probes = rehearsal.services().flatMap(({ ID, Spec }) => {
    const name = rehearsal.shortName(Spec.Name)
    if (!missing.has(name)) return []
    const probe = `probe-${ID}`
    names.set(cluster.createService(probeOf(Spec, probe)), name)
    return probe
  })
  const end = rehearsal.now + probeTimeout
  while (rehearsal.now < end && probes.some((probe) => cluster.running(probe).length === 0)) rehearsal.run(500, false)
  const probed = follow(missing)
  for (const probe of probes) cluster.act({ do: "remove-service", service: probe })
  return { ...links, ...probed }
}
