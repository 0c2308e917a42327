// The stack as it runs on a swarm now: the starting point of a rehearsed deployment.

import { descope, imageLabel, namespaceLabel, type StackSpecs, scope } from "../../compose/index.ts"
import { useOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { hostsIn, ownServices, type Snapshot, type SwarmLists } from "./snapshot.ts"
import { withoutSecrets } from "./without-secrets.ts"
import { withoutShipments } from "./without-shipments.ts"

/**
 * Reconstructs the version of the stack that runs on the swarm, or returns undefined if there is none. The swarm's
 * specs cannot be deployed as they are, because it has filled in defaults and a snapshot has removed values. Instead,
 * each service of the file gets the parts in which the running one differs. `lists` are the swarm's complete specs, if
 * it was queried.
 */
export function runningStack(snapshot: Snapshot, stack: StackSpecs, lists?: SwarmLists): StackSpecs | undefined {
  const own = ownServices(snapshot, stack)
  const namespace = own[0]?.Labels?.[namespaceLabel]
  if (namespace === undefined) return undefined
  const renamed = (name = ""): string =>
    name.startsWith(`${namespace}_`) ? scope(stack.namespace, descope(namespace, name)) : name
  const hosts = hostsIn(snapshot.services)
  const services = own.map((shown): ServiceSpec => {
    const old = withoutShipments(lists?.services.find(({ Spec }) => Spec.Name === shown.Name)?.Spec ?? shown)
    const Name = renamed(old.Name)
    const next = stack.services.find((spec) => spec.Name === Name)
    const { ContainerSpec: before = {}, Placement: { Platforms: _, ...Placement } = {} } = old.TaskTemplate
    const { ContainerSpec: after = {}, ...template } = next?.TaskTemplate ?? {}
    const Image = old.Labels?.[imageLabel] || (before.Image ?? "").replace(/@.*/, "")
    const Mounts = before.Mounts?.map((mount) => ({ ...mount, Source: renamed(mount.Source) }))
    // The networks come from the snapshot, because the swarm's own specs have their IDs instead of their names.
    const running = { ...old, TaskTemplate: { ...old.TaskTemplate, Networks: shown.TaskTemplate.Networks ?? [] } }
    const isSame = next && outline(running, renamed) === outline(lists ? next : withoutSecrets(next, new Map(), hosts))
    const isSameImage = next?.Labels?.[imageLabel] === Image
    const ContainerSpec =
      isSame && isSameImage
        ? after
        : { ...after, Image, Mounts: Mounts ?? [], ...(lists && { Env: before.Env ?? [] }), Labels: { version: "old" } }
    return {
      ...next,
      Name,
      Labels: { ...next?.Labels, [imageLabel]: Image },
      ...(old.Mode && { Mode: old.Mode }),
      ...(old.EndpointSpec && { EndpointSpec: old.EndpointSpec }),
      TaskTemplate: { ...template, ContainerSpec, ...(!isSame && { Placement }) },
    }
  })
  // A swarm returns the contents of its configs, but not of its secrets.
  const configs = stack.configs.map((spec) => {
    const Data = lists?.configs.find(({ Spec }) => renamed(Spec.Name) === spec.Name)?.Spec.Data
    return Data === undefined ? spec : { ...spec, Data }
  })
  return { ...stack, configs, services }
}

/** The parts of a spec that replace its tasks when they change, and that a swarm stores as it got them. */
function outline({ TaskTemplate, EndpointSpec }: ServiceSpec, renamed = (name = ""): string => name): string {
  const { ContainerSpec: container = {}, Placement, Resources, Networks = [] } = TaskTemplate
  const { Command = [], Args = [], Env = [], Mounts = [], Secrets = [], Configs = [], Healthcheck, Labels } = container
  const parts = [
    [...Command, ...Args, container.User || "", container.Hostname || "", container.Dir || ""],
    Env.toSorted(),
    Object.keys(Labels ?? {}).sort(),
    Mounts.map((mount) => `${renamed(mount.Source)} ${mount.Target} ${useOf(mount).isWritable}`).sort(),
    [
      ...Secrets.map(({ SecretName }) => renamed(SecretName)),
      ...Configs.map(({ ConfigName }) => renamed(ConfigName)),
    ].sort(),
    Networks.map(({ Target }) => renamed(Target)).sort(),
    (EndpointSpec?.Ports ?? []).map(({ PublishedPort = 0, TargetPort }) => `${PublishedPort}:${TargetPort}`).sort(),
    [Healthcheck?.Test ?? [], Healthcheck?.Interval ?? 0, Placement?.Constraints ?? []],
    [Resources?.Limits, Resources?.Reservations].map((one) => [one?.NanoCPUs ?? 0, one?.MemoryBytes ?? 0]),
  ]
  return JSON.stringify(parts)
}
