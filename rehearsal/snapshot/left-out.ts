import { withoutNulls } from "../../client/without-nulls.ts"
import { joined } from "../../core/counted.ts"
import { withoutRoutes } from "../../core/model/host-addresses.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { Snapshot, SwarmLists } from "./snapshot.ts"

/** Describes what a snapshot leaves out, for the user who shares it. */
export function leftOut({ services, nodes, networks }: SwarmLists, snapshot: Snapshot): ReadonlyArray<string> {
  const places = {
    "commands of": ({ TaskTemplate: { ContainerSpec: { Command, Args } = {} } }: ServiceSpec) => [Command, Args],
    "environment of": ({ TaskTemplate }: ServiceSpec) => TaskTemplate.ContainerSpec?.Env,
    "health checks of": ({ TaskTemplate }: ServiceSpec) => TaskTemplate.ContainerSpec?.Healthcheck?.Test,
    "labels of": ({ Labels, TaskTemplate }: ServiceSpec) => [Labels, TaskTemplate.ContainerSpec?.Labels],
    "options of the logs of": ({ TaskTemplate }: ServiceSpec) => TaskTemplate.LogDriver?.Options,
    "options of the volumes of": ({ TaskTemplate }: ServiceSpec) =>
      TaskTemplate.ContainerSpec?.Mounts?.map(({ VolumeOptions = {} }) => VolumeOptions),
  }
  const shown = new Map(snapshot.services.map((spec) => [spec.Name, spec]))
  const differ = (a: unknown, b: unknown): boolean =>
    JSON.stringify(withoutNulls(a ?? [])) !== JSON.stringify(withoutNulls(b ?? []))
  const changed = Object.entries(places).flatMap(([place, at]) => {
    const names = services.flatMap(({ Spec }) => {
      const own = shown.get(Spec.Name)
      return own && differ(at(Spec), at(own)) ? [Spec.Name] : []
    })
    return names.length === 0 ? [] : [`${place} ${joined(names, "and")}`]
  })
  const hosts = nodes.filter(({ Spec, Description }, i) => {
    const own = snapshot.nodes[i]
    return differ(
      [Spec.Labels ?? {}, withoutRoutes(Description.Engine.Labels ?? {})],
      [own?.nodeLabels ?? {}, own?.labels ?? {}],
    )
  })
  const nets = networks.filter(({ Name, Labels }) => {
    const own = snapshot.networks.find((one) => one.Name === Name)
    return own && differ(Labels, own.Labels)
  })
  return [
    ...changed,
    ...(hosts.length === 0
      ? []
      : [
          `labels of ${joined(
            hosts.map((one) => one.Description.Hostname),
            "and",
          )}`,
        ]),
    ...(nets.length === 0
      ? []
      : [
          `labels of ${joined(
            nets.map((one) => one.Name),
            "and",
          )}`,
        ]),
  ]
}
