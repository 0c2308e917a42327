import type { Mount } from "../../core/model/container-spec.ts"
import { isJobMode, modeOf } from "../../core/model/defaults.ts"
import { dependenciesOf } from "../../core/model/labels/values/dependencies.ts"
import { mountsOf } from "../../core/model/mounts.ts"
import type { NetworkCreate } from "../../core/model/network.ts"
import type { ConfigSpec, SecretSpec } from "../../core/model/secrets-and-configs.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { shippedImagesOf } from "../../core/model/shipped-image.ts"
import { shellWord } from "../../core/shell-word.ts"
import { reporting } from "../../core/unexpected.ts"
import { isNamedData, isRemote, needsOneWriter } from "../../scheduler/data/holdings.ts"
import * as api from "../api/index.ts"
import type { MigrationContext } from "./context.ts"
import { readInventory, readObjects } from "./inventory.ts"
import { readSecretFile } from "./objects.ts"
import { checkRunning } from "./outcome.ts"
import { mayBePeriodic } from "./periodic.ts"
import type { Proposal, SwarmMigration } from "./plan.ts"
import { describePlugin, missingPlugins, requiredPlugins } from "./plugins.ts"
import { eligibleNodes, nodeIdInConstraint, parked, parking, translate } from "./specs.ts"
import { SwarmClient } from "./swarm-client.ts"

/** A swarm's objects as `drydock snapshot` has written them. Networks are referred to by name, not by ID. */
export interface SnapshotObjects {
  readonly networks: ReadonlyArray<NetworkCreate>
  readonly secrets: ReadonlyArray<string>
  readonly configs: ReadonlyArray<string>
  readonly services: ReadonlyArray<ServiceSpec>
  /** The specs of secrets (without their data) and configs. Only a complete snapshot has them. */
  readonly files?: { readonly secrets: ReadonlyArray<SecretSpec>; readonly configs: ReadonlyArray<ConfigSpec> }
}

interface SnapshotOptions extends Pick<SwarmMigration, "secretFiles" | "withRegistryAuth"> {
  readonly target: string
}

/**
 * Plans to create a snapshot's objects in another swarm. It only adds what is missing there, so it needs no journal.
 */
export async function planSnapshot(
  context: MigrationContext,
  snapshot: SnapshotObjects,
  options: SnapshotOptions,
): Promise<Proposal<() => Promise<void>>> {
  const { files } = snapshot
  const target = context.connect(options.target)
  const there = await readInventory(target)
  const lacks = (kind: "secrets" | "configs" | "services") => (name: string) =>
    !there[kind].some(({ Spec }) => Spec.Name === name)
  const missing: SnapshotObjects = {
    networks: snapshot.networks.filter(({ Name }) => !there.networks.some((network) => network.Name === Name)),
    secrets: snapshot.secrets.filter(lacks("secrets")),
    configs: snapshot.configs.filter(lacks("configs")),
    services: snapshot.services.filter(({ Name }) => lacks("services")(Name)),
  }
  const refusals = [
    ...(files
      ? []
      : [
          "this snapshot omits sensitive values, such as variables and commands: write it with 'drydock snapshot --complete'",
        ]),
    ...missing.services
      .filter(({ TaskTemplate }) => shippedImagesOf(TaskTemplate).length > 0)
      .map(
        ({ Name }) =>
          `${Name}: snapshots do not contain built images or project files. Run 'drydock deploy' for its project first`,
      ),
    ...missing.secrets
      .filter((name) => !options.secretFiles[name])
      .map((name) => `snapshots do not contain the secret ${name}: --secret ${name}=FILE`),
    ...missing.services
      .filter((Spec) => Spec.Mode?.Replicated?.Replicas && eligibleNodes({ Spec }, there.nodes).length === 0)
      .map(({ Name, TaskTemplate }) => `${Name}: no node meets ${TaskTemplate.Placement?.Constraints?.join(", ")}`),
  ]
  // Only a Drydock daemon has this route.
  const report = await api.inspectHost(target).catch(reporting("cannot inspect the host", 404, 501))
  const shared = (spec: ServiceSpec): Mount | undefined =>
    mountsOf(spec).find((mount) => needsOneWriter(mount) && (report?.swarmNodeId || isRemote(mount)))
  const isHeld = (spec: ServiceSpec): boolean => isJobMode(modeOf(spec)) || shared(spec) !== undefined
  const warnings = snapshot.services.flatMap((spec) => {
    if (!missing.services.includes(spec)) return [`${spec.Name} already exists, and is not changed`]
    if (isJobMode(modeOf(spec))) return [`${spec.Name} is a job, and is kept from running until you deploy it again`]
    const mount = shared(spec)
    if (mount)
      return [
        `${spec.Name} is kept from running, since the old swarm may write to the same ${mount.Source}. Stop it there, then: docker service update --constraint-rm ${shellWord(parking)} ${shellWord(spec.Name)}`,
      ]
    return mountsOf(spec)
      .filter(isNamedData)
      .map(
        ({ Source }) =>
          `${spec.Name}: the data in ${Source} is not copied. If both swarms see the same files, stop it in the old one first`,
      )
  })
  const blocked = findBlocked(missing.services, isHeld)
  const differences = [
    ...[...blocked].map(([name, dependency]) => `${name} depends on ${dependency}, and waits until that has run`),
    ...(missing.networks.length > 0 ? ["networks get new subnets, even those that had a fixed one"] : []),
    ...missing.services.flatMap((spec) => [
      ...(spec.TaskTemplate.Placement?.Constraints ?? [])
        .filter((constraint) => nodeIdInConstraint.test(constraint))
        .map((constraint) => `${spec.Name}: '${constraint}' names a node of the old swarm. Use node.hostname`),
      ...requiredPlugins(spec)
        .filter(({ Name }) =>
          there.nodes.every((node) => missingPlugins(spec, node).some((plugin) => plugin.Name === Name)),
        )
        .map((plugin) => `${spec.Name} will stay pending: no node has ${describePlugin(plugin)}`),
    ]),
  ]
  const counts = (["networks", "secrets", "configs", "services"] as const).map(
    (kind) => `${kind}: ${missing[kind].length}`,
  )
  return {
    refusals,
    warnings: [...warnings, ...differences],
    text: `To be created at ${options.target}: ${counts.join(", ")}\n`,
    plan: () => deploy(context, missing, files, { ...options, isHeld }),
  }
}

/** The services that depend on a held one, directly or not, each with the dependency that it waits for. */
function findBlocked(
  specs: ReadonlyArray<ServiceSpec>,
  isHeld: (spec: ServiceSpec) => boolean,
): ReadonlyMap<string, string> {
  const blocked = new Map<string, string>()
  const idle = new Set(specs.filter(isHeld).map(({ Name }) => Name))
  // The loop also visits the names that it adds.
  for (const name of idle) {
    for (const spec of specs) {
      if (idle.has(spec.Name) || !dependenciesOf(spec).some(({ Service }) => Service === name)) continue
      idle.add(spec.Name)
      blocked.set(spec.Name, name)
    }
  }
  return blocked
}

async function deploy(
  context: MigrationContext,
  missing: SnapshotObjects,
  files: SnapshotObjects["files"],
  options: SnapshotOptions & { readonly isHeld: (spec: ServiceSpec) => boolean },
): Promise<void> {
  const { user, registryAuth } = context
  const engine = context.connect(options.target)
  const secrets = missing.secrets.map((Name) => ({
    ...files?.secrets.find((one) => one.Name === Name),
    Name,
    Data: readSecretFile(options.secretFiles[Name] ?? "").toString("base64"),
  }))
  for (const body of missing.networks) await engine.post("/networks/create", { body })
  for (const body of secrets) await engine.post("/secrets/create", { body })
  for (const body of files?.configs ?? [])
    if (missing.configs.includes(body.Name)) await engine.post("/configs/create", { body })
  const swarm = new SwarmClient(engine, context)
  const objects = await readObjects(engine)
  for (const Spec of missing.services) {
    user.out(`Creating service ${Spec.Name}\n`)
    const spec = translate({ Spec }, { nodes: [], networkNames: new Map() }, objects)
    const headers = options.withRegistryAuth ? registryAuth(spec.TaskTemplate.ContainerSpec?.Image ?? "") : {}
    await swarm.start(options.isHeld(spec) ? parked(spec) : spec, headers)
  }
  const ready = objects.nodes.filter(({ Status }) => Status.State === "ready")
  const blocked = findBlocked(missing.services, options.isHeld)
  const lasting = missing.services.filter(
    (spec) => !options.isHeld(spec) && !blocked.has(spec.Name) && spec.TaskTemplate.RestartPolicy?.Condition !== "none",
  )
  const awaited = lasting.map((Spec) => ({
    name: Spec.Name,
    hosts: eligibleNodes({ Spec }, ready).map(({ ID }) => ID),
  }))
  const servers = awaited.filter(({ name }) => !lasting.some((spec) => spec.Name === name && mayBePeriodic(spec)))
  await swarm.awaitCreated(awaited)
  await swarm.awaitRunning(servers, context.settle_ms)
  const held = missing.services.filter(options.isHeld).map(({ Name }) => Name)
  user.out(`The services are created and set to run${held.length > 0 ? `, except ${held.join(", ")}` : ""}.\n`)
  const others = missing.services
    .map(({ Name }) => Name)
    .filter((name) => !held.includes(name) && !servers.some((server) => server.name === name))
  if (others.length > 0) user.out(` - not checked, because their tasks may exit by design: ${others.join(", ")}\n`)
  user.out(await checkRunning(swarm, servers, []))
}
