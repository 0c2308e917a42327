// Performs actions on the cluster. Every change goes through `Simulation.apply`, so that a recording has it.

import { type Millis, seconds } from "../core/instant.ts"
import type { ContainerSpec } from "../core/model/container-spec.ts"
import type { ServiceSpec } from "../core/model/index.ts"
import { perform as performAction } from "../sim/actions/table.ts"
import type { Simulation } from "../sim/cluster/simulation.ts"
import type { ImageBehaviour } from "../sim/docker/engine/images/image-behaviour.ts"
import {
  type Action,
  rootCertificate,
  type ServiceChange,
  selectorOf,
  type TrafficAction,
  unknownAction,
} from "./action.ts"
import { labelsOf, type RehearsedNode } from "./shape.ts"
import { asJob, releaseImage } from "./stack/stand-ins.ts"

/** The error for an action that the cluster cannot take in its current state. */
export class ActionError extends Error {}

/** What actions need of a rehearsal. */
export interface Stage {
  readonly cluster: Simulation
  readonly nodes: ReadonlyArray<RehearsedNode>
  readonly images: ReadonlyArray<ImageBehaviour>
  /** The services as they were deployed, by their full names. */
  readonly specs: ReadonlyMap<string, ServiceSpec>
  readonly isProjectDeploy: boolean
  /** Deploys these images, by the full names of their services, as one release of the project. */
  release(images: ReadonlyMap<string, string>): void
  serviceName(name: string): string
  run(span: Millis): void
  /** Lets time pass until the managers know which nodes are up, and the services have settled. */
  recover(): void
}

export function perform(stage: Stage, action: Exclude<Action, TrafficAction>): void {
  const { cluster } = stage
  const each = (selector: string, act: (node: string) => void): void => {
    for (const node of selected(stage, selector)) act(node)
  }
  if ("wait" in action) stage.run(action.wait)
  else if ("crash" in action) each(action.crash, (node) => cluster.act({ do: "crash", host: node }))
  else if ("stop" in action) each(action.stop, (node) => shutDown(stage, node))
  else if ("start" in action) each(action.start, (node) => cluster.act({ do: "start", host: node }))
  else if ("stop engine" in action) each(action["stop engine"], (host) => cluster.act({ do: "engine-down", host }))
  else if ("start engine" in action) each(action["start engine"], (host) => cluster.act({ do: "engine-up", host }))
  else if ("drain" in action) each(action.drain, (node) => cluster.act({ do: "drain", host: node }))
  else if ("pause" in action) each(action.pause, (node) => cluster.act({ do: "pause", host: node }))
  else if ("activate" in action) each(action.activate, (node) => cluster.act({ do: "activate", host: node }))
  else if ("reboot" in action) each(action.reboot.nodes, (node) => reboot(stage, node, action.reboot))
  else if ("isolate" in action) {
    const apart = action.isolate.flatMap((selector) => selected(stage, selector))
    for (const { name } of stage.nodes)
      for (const node of apart.includes(name) ? [] : apart) cluster.act({ do: "cut", host: node, other: name })
  } else if ("heal" in action) cluster.act({ do: "heal" })
  else if ("restart" in action)
    for (const step of [{ crash: "all" }, { wait: seconds(20) }, { start: "all" }]) perform(stage, step)
  else if ("scale" in action)
    for (const [name, replicas] of Object.entries(action.scale))
      cluster.act({ do: "scale", service: stage.serviceName(name), replicas })
  else if ("update" in action) updateAll(stage, action.update)
  else if ("rollback" in action) {
    const { ID, Version, Spec, UpdateStatus } = cluster.service(stage.serviceName(action.rollback))
    if (UpdateStatus?.State?.startsWith("rollback")) throw new ActionError(`${action.rollback} is already rolled back`)
    cluster.request({ op: "service.update", name: ID, version: Version.Index, spec: Spec, rollback: true })
  } else if ("rotate" in action) rotate(stage, action.rotate)
  else if ("run" in action) runJob(stage, action.run)
  else if ("fail" in action) fail(stage, action.fail)
  else throw unknownAction(action)
}

/**
 * The names of the nodes that a selector means. Throws ActionError if it means the leader or a task's node, and there
 * is none now.
 */
function selected(stage: Stage, text: string): ReadonlyArray<string> {
  const { cluster, nodes } = stage
  const selector = selectorOf(text)
  const those = (is: (node: RehearsedNode) => boolean): ReadonlyArray<string> =>
    nodes.filter(is).map(({ name }) => name)
  const one = (node: string | undefined, why: string): ReadonlyArray<string> => {
    if (node === undefined) throw new ActionError(why)
    return [node]
  }
  if (selector.by === "name" || nodes.some(({ name }) => name === text)) return [text]
  if (selector.by === "leader") return one(cluster.leader(), "there is no leader")
  if (selector.by === "label") return those((node) => labelsOf(node).includes(`${selector.key}=${selector.value}`))
  if (selector.by !== "task") return those(({ role }) => text === "all" || text === `${role}s`)
  const { service, slot } = selector
  // Tasks of global services have no slots, so their position in the list stands in for the slot.
  const task = cluster
    .running(stage.serviceName(service))
    .find(({ Slot }, i) => slot === undefined || (Slot || i + 1) === slot)
  return one(task && cluster.hostOf(task), `task ${service}${slot === undefined ? "" : `.${slot}`} is not running`)
}

/** Stops a host cleanly. A rehearsal does not run the real programs, so it assumes that each exits with 0. */
function shutDown({ cluster }: Stage, host: string): void {
  cluster.apply({ type: "stop", host, clean: { exitCode: 0 } })
}

function reboot(
  stage: Stage,
  node: string,
  { down_ms, drain }: { readonly down_ms: Millis; readonly drain: boolean },
): void {
  const { cluster } = stage
  const isDrained = drain && cluster.node(node).Spec.Availability === "active"
  if (isDrained) {
    cluster.act({ do: "drain", host: node })
    stage.recover()
  }
  shutDown(stage, node)
  // The node stays down for at least 2 s, because the shutdown itself may take a second.
  stage.run(Math.max(down_ms, seconds(2)))
  cluster.act({ do: "start", host: node })
  stage.recover()
  if (isDrained) {
    cluster.act({ do: "activate", host: node })
    stage.recover()
  }
}

function fail(stage: Stage, spans: Readonly<Record<string, Millis>>): void {
  const { cluster } = stage
  const from = cluster.now
  const failing = (): ReadonlyArray<string> =>
    Object.keys(spans).filter((name) => cluster.now < from + (spans[name] ?? 0))
  for (let names = failing(); names.length > 0; names = failing()) {
    // A dependency outside the stack has no tasks to kill.
    const inside = names.map((name) => stage.serviceName(name)).filter((name) => stage.specs.has(name))
    for (const task of inside.flatMap((name) => cluster.tasks(name))) {
      const container = task.Status.ContainerStatus?.ContainerID
      if (container && (task.Status.State === "starting" || task.Status.State === "running"))
        performAction(cluster, { do: "exit", host: cluster.hostOf(task) ?? "", container })
    }
    stage.run(seconds(1))
  }
}

const withContainer = (spec: ServiceSpec, change: (container: ContainerSpec) => ContainerSpec): ServiceSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: change(spec.TaskTemplate.ContainerSpec ?? {}) },
})

/** Updates services. In a project, those that change together are rolled back together. */
function updateAll(stage: Stage, given: Readonly<Record<string, ServiceChange>>): void {
  const changes = Object.entries(given).map(([name, change]) => ({ ...change, name: stage.serviceName(name) }))
  if (!stage.isProjectDeploy || changes.length < 2 || changes.some(({ canary }) => canary !== undefined)) {
    for (const change of changes) update(stage, change.name, change)
    return
  }

  const images = changes.map(({ name, image, release = "good" }) => {
    const present = stage.cluster.service(name).Spec.TaskTemplate.ContainerSpec?.Image ?? ""
    return [name, image ?? releaseImage(present, release)] as const
  })
  stage.release(new Map(images))
}

const week_ns = 7 * 86_400e9

/**
 * Updates one service. A canary is an update with a very long delay, as on a real swarm. The next update restores the
 * file's `update_config`.
 */
function update({ cluster, specs }: Stage, name: string, { image, release = "good", canary }: ServiceChange): void {
  const usual = specs.get(name)?.UpdateConfig
  const UpdateConfig = canary === undefined ? usual : { ...usual, Parallelism: canary, Delay: week_ns }
  cluster.updateService(name, ({ UpdateConfig: _, ...spec }) =>
    withContainer({ ...spec, ...(UpdateConfig && { UpdateConfig }) }, (container) => ({
      ...container,
      Image: image ?? releaseImage(container.Image ?? "", release),
    })),
  )
}

/**
 * Rotates a secret, a config or the swarm's root certificate. Secrets and configs are immutable, so a new one replaces
 * the old in all services at once, as with `docker stack deploy`.
 */
function rotate(stage: Stage, name: string): void {
  const { cluster } = stage
  if (name === rootCertificate) {
    cluster.updateSwarm((spec) => ({
      ...spec,
      CAConfig: { ...spec.CAConfig, ForceRotate: (spec.CAConfig?.ForceRotate ?? 0) + 1 },
    }))
    return
  }
  const next = `rotated-${Math.round(cluster.now)}`
  const secret = { SecretName: next, SecretID: cluster.createSecret(next, name) }
  const config = { ConfigName: next, ConfigID: cluster.createConfig(next, name) }
  for (const [service, { TaskTemplate }] of stage.specs) {
    // Secrets and configs are matched by position in the deployed spec, because an earlier rotation may have renamed
    // them.
    const secrets = (TaskTemplate.ContainerSpec?.Secrets ?? []).map(({ SecretName }) => SecretName === name)
    const configs = (TaskTemplate.ContainerSpec?.Configs ?? []).map(({ ConfigName }) => ConfigName === name)
    if (![...secrets, ...configs].includes(true)) continue
    cluster.updateService(service, (spec) =>
      withContainer(spec, ({ Secrets = [], Configs = [], ...container }) => ({
        ...container,
        Secrets: Secrets.map((one, i) => (secrets[i] ? { ...one, ...secret } : one)),
        Configs: Configs.map((one, i) => (configs[i] ? { ...one, ...config } : one)),
      })),
    )
  }
}

/** Starts a job as `docker service update --force` does, or a service without replicas as swarm-cronjob does. */
function runJob(stage: Stage, name: string): void {
  stage.cluster.updateService(stage.serviceName(name), (before) => {
    const { TaskTemplate, ...spec } = withContainer(before, (container) => asJob(container, stage.images))
    return {
      ...spec,
      ...(spec.Mode?.Replicated?.Replicas === 0 && { Mode: { Replicated: { Replicas: 1 } } }),
      TaskTemplate: { ...TaskTemplate, ForceUpdate: (TaskTemplate.ForceUpdate ?? 0) + 1 },
    }
  })
}
