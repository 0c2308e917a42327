import { namespaceLabel } from "../../compose/index.ts"
import type { Labels } from "../../core/model/common.ts"
import { dependenciesOf, dependsOnLabel } from "../../core/model/labels/values/dependencies.ts"
import { hasTriggers } from "../../core/model/labels/values/triggers.ts"
import { stoppedLabel } from "../../core/model/lifecycle.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import * as api from "../api/index.ts"
import { at, type Engine } from "../engine-client.ts"
import { CliError, isNotFound } from "../errors.ts"
import { hostTarget } from "../stack-target.ts"
import type { Migration, MigrationContext } from "./context.ts"
import { deployCommand, type ProjectTools, projectContainers } from "./from-project.ts"
import { readObjects } from "./inventory.ts"
import { isInSwarm, leaveSwarm } from "./membership.ts"
import { checkRunning } from "./outcome.ts"
import type { ProjectMigration } from "./plan.ts"
import { serviceOf } from "./project-checks.ts"
import { ranTwice, waitFor } from "./run-steps.ts"
import { parked, stopped } from "./specs.ts"
import { SwarmClient } from "./swarm-client.ts"

interface ProjectContext extends MigrationContext {
  readonly plan: ProjectMigration
  readonly tools: ProjectTools
  readonly engine: Engine
  readonly swarm: SwarmClient
}

/**
 * The migration of a compose project. Its containers are stopped but kept until --finish, so that they can be restored.
 */
export function projectMigration(outer: MigrationContext, tools: ProjectTools, plan: ProjectMigration): Migration {
  const engine = outer.connect(plan.daemon)
  const swarm = new SwarmClient(engine, outer)
  const context = { ...outer, tools, plan, engine, swarm }
  const stacks = [plan.source.name]
  const services = Object.keys(plan.images).map(onThisHost)
  return {
    steps: [
      {
        title: "the host is a swarm of one",
        async run() {
          const body = {
            ListenAddr: "0.0.0.0:2377",
            ...(plan.pool && { DefaultAddrPool: [plan.pool], SubnetSize: 24 }),
          }
          if (!(await isInSwarm(engine))) await engine.post("/swarm/init", { body })
        },
        async undo() {
          if (plan.pool !== undefined && (await isInSwarm(engine)) && (await swarm.services()).length === 0)
            await leaveSwarm(engine)
        },
      },
      {
        title: "stop the containers",
        stacks,
        run: () => stopContainers(context),
        undo: () => startContainers(context),
      },
      { title: "start the services", stacks, run: () => startServices(context), undo: () => removeStack(context) },
    ],
    finalSteps: [
      {
        title: "remove the stopped containers",
        async run() {
          for (const { id } of plan.containers) await unlessGone(engine.delete(at("containers", id)))
        },
      },
    ],
    async verify(way) {
      await stopSecondWriters(context)
      const containers = await projectContainers(engine, plan.source.name)
      const added = containers.filter(({ Id }) => !plan.containers.some(({ id }) => id === Id))
      if (way === "finish") {
        if (added.length > 0)
          throw new CliError(
            `docker compose has created ${added.map(({ Name }) => Name.slice(1)).join(", ")} since the move. Deploy that change to the stack, and remove them with 'docker rm'`,
          )
        await swarm.awaitRunning(services)
      } else if (added.length > 0 || containers.length !== plan.containers.length)
        throw new CliError(
          "the project's containers have changed since the plan was made: docs/guides/migrating.md explains how to continue by hand",
        )
      return []
    },
    stopSecondWriters: () => stopSecondWriters(context),
    checkResult: () => checkRunning(swarm, services, [engine]),
    daemon: plan.daemon,
    advice: `Deploy with: ${deployCommand(plan.source)}\nDo not use 'docker compose' for it any more.`,
  }
}

const onThisHost = (name: string) => ({ name, hosts: ["this"] })

const unlessGone = (request: Promise<unknown>): Promise<unknown> =>
  request.catch((error: unknown) => (isNotFound(error) ? undefined : Promise.reject(error)))

const localNetworks = (engine: Engine) => api.listNetworks(engine, { filters: [["scope", "local"]] })

async function stopContainers({ engine, plan }: ProjectContext): Promise<void> {
  for (const { id } of plan.containers.toReversed()) {
    // Clear the restart policy: with "always", the container would restart with the engine, beside its task.
    await engine.post(at("containers", id, "/update"), { body: { RestartPolicy: { Name: "no" } } })
    await engine.post(at("containers", id, "/stop"))
    // A container that has not run since it was connected knows its network only by name. That name will mean the stack's
    // network, which could then never be removed.
    const { Networks } = (await api.inspectContainer(engine, id)).NetworkSettings
    for (const { Name } of plan.networks.filter(({ Name }) => Name in Networks && !Networks[Name]?.NetworkID))
      await engine.post(at("networks", Name, "/disconnect"), { body: { Container: id, Force: true } })
  }
  // Remove the project's networks, because the stack needs their names. The containers keep the old IDs, so the engine
  // refuses to start them by mistake.
  for (const { Id, Name } of await localNetworks(engine))
    if (plan.networks.some((network) => network.Name === Name)) await engine.delete(at("networks", Id))
}

/**
 * Stops containers that run beside their tasks, and throws if there were any. No step leaves that state, so somebody
 * else has started them.
 */
async function stopSecondWriters({ engine, plan }: ProjectContext): Promise<void> {
  const running = await api.listContainers(engine)
  const twice = (await projectContainers(engine, plan.source.name)).filter(
    (container) =>
      container.State.Running &&
      running.some(({ Labels }) => Labels?.["com.docker.swarm.service.name"] === serviceOf(container)),
  )
  for (const { Id } of twice) await engine.post(at("containers", Id, "/stop"))
  if (twice.length > 0) throw ranTwice(twice.map(serviceOf), "as containers of compose")
}

async function startContainers(context: ProjectContext): Promise<void> {
  const { engine, plan } = context
  // Retry until the networks can be created: the stack's bridge has the same name until its last container is removed.
  await waitFor(context, async () => {
    const there = await localNetworks(engine)
    for (const body of plan.networks)
      if (!there.some(({ Name }) => Name === body.Name)) await engine.post("/networks/create", { body })
    return undefined
  })
  for (const { id, isRunning, restartPolicy, aliases } of plan.containers) {
    const inspect = () => api.inspectContainer(engine, id)
    const { NetworkSettings, Name: name, State } = await inspect()
    for (const { Name } of State.Running ? [] : plan.networks.filter(({ Name }) => Name in aliases)) {
      if (Name in NetworkSettings.Networks)
        await engine.post(at("networks", Name, "/disconnect"), { body: { Container: id, Force: true } })
      const body = { Container: id, EndpointConfig: { Aliases: aliases[Name] } }
      await engine.post(at("networks", Name, "/connect"), { body })
    }
    await engine.post(at("containers", id, "/update"), { body: { RestartPolicy: restartPolicy } })
    if (!isRunning) continue
    await waitFor(context, async () => {
      await engine.post(at("containers", id, "/start"))
      return (await inspect()).State.Health?.Status === "starting" ? `${name.slice(1)} is not healthy yet` : undefined
    })
  }
}

async function startServices(context: ProjectContext): Promise<void> {
  const { tools, engine, plan, swarm, settle_ms } = context
  const { specs, needed, digest } = await tools.readStack(plan.source, hostTarget(await api.inspectHost(engine)))
  if (digest !== plan.digest) throw new CliError("the files or their variables have changed since the plan was made")
  // Somebody may have started the containers since an interruption.
  await stopContainers(context)
  const there = new Set((await swarm.services()).map(({ Spec }) => Spec.Name))
  const services = specs.services
    .filter(({ Name }) => !there.has(Name))
    .map((spec): ServiceSpec => {
      if (hasTriggers(spec)) return { ...spec, Labels: { ...spec.Labels, [stoppedLabel]: "true" } }
      const Image = plan.images[spec.Name]
      if (Image === undefined) return parked(spec)
      // Drop dependencies on services that do not run under compose, such as a completed migration. Those are parked,
      // so the wait would never end.
      const awaited = dependenciesOf(spec).filter(({ Service }) => Service in plan.images)
      return stopped({
        ...spec,
        Labels: dependsOnLabel.written(spec.Labels, awaited),
        TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, Image } },
      })
    })
  await tools.deploy(engine, { ...specs, services })
  const running = specs.services.filter(({ Name }) => Name in plan.images).map(({ Name }) => onThisHost(Name))
  for (const service of running) {
    await swarm.resume(service.name)
    // Wait for a service to run only if others depend on it. Any other may itself need one that starts later, without a
    // depends_on.
    await (needed.has(service.name) ? swarm.awaitRunning([service]) : swarm.awaitCreated([service]))
  }
  await swarm.awaitRunning(running, settle_ms)
}

async function removeStack(context: ProjectContext): Promise<void> {
  const { engine, plan, swarm } = context
  const isOwn = ({ Labels }: { readonly Labels?: Labels }): boolean => Labels?.[namespaceLabel] === plan.source.name
  await swarm.remove(
    (await swarm.services()).filter(({ Spec }) => isOwn(Spec)).map(({ Spec }) => ({ name: Spec.Name })),
  )
  await waitFor(context, async () => {
    const objects = await readObjects(engine)
    for (const kind of ["secrets", "configs"] as const)
      for (const { ID, Spec } of objects[kind]) if (isOwn(Spec)) await engine.delete(at(kind, ID))
    for (const { Id } of objects.networks.filter(isOwn)) await engine.delete(at("networks", Id))
    return undefined
  })
}
