import { createHash } from "node:crypto"
import * as Result from "effect/Result"
import { at, type Engine } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import type { ContainerSummary } from "../../client/types.ts"
import {
  convertStack,
  descope,
  type LoadedStack,
  renderErrors,
  type StackSpecs,
  startOrder,
} from "../../compose/index.ts"
import { loadProject } from "../../compose/spec/load.ts"
import { stackOf } from "../../compose/spec/stack.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { shellWord } from "../../core/shell-word.ts"
import type { HostReport } from "../../nodes/daemon/api/migration.ts"
import { freeAddressing } from "../../nodes/network/free-addressing.ts"
import type { Cli } from "../cli.ts"
import { readProject } from "../compose/project.ts"
import { readFile } from "../compose/read.ts"
import type { MigrationContext } from "./context.ts"
import { noDaemon } from "./hosts.ts"
import { type ListedNetwork, read, readInventory } from "./inventory.ts"
import { isInSwarm } from "./membership.ts"
import type { ProjectMigration, Proposal } from "./plan.ts"
import { checkProject, type ProjectContainer, projectLabel, serviceOf } from "./project-checks.ts"

export type ProjectSource = ProjectMigration["source"]

export interface ProjectStack {
  /** Its services in the order of their dependencies. */
  readonly specs: StackSpecs
  readonly ignored: LoadedStack["ignored"]
  /** The services on which others depend. */
  readonly needed: ReadonlySet<string>
  /** Too short to try passwords against. */
  readonly digest: string
}

/** A project as the stack of the same name, whose volumes therefore have the same names, too. */
export async function projectStack(cli: Cli, source: ProjectSource): Promise<ProjectStack> {
  const loaded = await readProject(
    cli,
    { ...source, directory: "" },
    { interpolate: true, forSwarm: true, isQuiet: true },
    loadProject,
  )
  if (Result.isFailure(loaded)) throw new CliError(renderErrors(loaded.failure, "deploy"))
  const { name: namespace, services } = loaded.success.project
  for (const [name, { image }] of services)
    if (!image)
      throw new CliError(`${name}: a swarm does not build. Name what compose has built: "image: ${namespace}-${name}"`)
  const stack = stackOf(loaded.success)
  const specs = convertStack(stack, { namespace, readFile })
  if (Result.isFailure(specs)) throw new CliError(renderErrors(specs.failure, "deploy"))
  const order = startOrder(stack.config)
  const rank = ({ Name }: ServiceSpec): number => order.indexOf(descope(namespace, Name))
  return {
    specs: { ...specs.success, services: specs.success.services.toSorted((a, b) => rank(a) - rank(b)) },
    ignored: stack.ignored,
    needed: new Set(
      [...services.values()].flatMap(({ depends_on }) =>
        [...(depends_on?.keys() ?? [])].map((name) => `${namespace}_${name}`),
      ),
    ),
    digest: createHash("sha256").update(JSON.stringify(specs.success.services)).digest("hex").slice(0, 4),
  }
}

export async function projectContainers(engine: Engine, project: string): Promise<ReadonlyArray<ProjectContainer>> {
  const listed = await engine.get<ReadonlyArray<ContainerSummary>>("/containers/json", {
    query: { all: true },
    filters: [["label", `${projectLabel}=${project}`]],
  })
  const found: Array<ProjectContainer> = []
  // Tasks have the label, too, if compose has built their image.
  for (const { Id, Labels } of listed)
    if (Labels?.["com.docker.compose.config-hash"]) found.push(await read(engine, at("containers", Id, "/json")))
  return found
}

interface ProjectOptions {
  readonly daemon: string
  readonly source: ProjectSource
  readonly discardAnonymousVolumes: boolean
}

/** Looks at a project of docker compose, through the daemon beside its engine, and changes nothing. */
export async function planProject(
  { cli, connect }: MigrationContext,
  options: ProjectOptions,
): Promise<Proposal<ProjectMigration>> {
  const { daemon } = options
  const stack = await projectStack(cli, options.source)
  const { namespace, services } = stack.specs
  const engine = connect(daemon)
  const report = await engine.get<HostReport>("/drydock/host").catch((error: unknown) => {
    throw new CliError(noDaemon(daemon, error))
  })
  const containers = await projectContainers(engine, namespace)
  if (!containers.some(({ State }) => State.Running))
    throw new CliError(`no container of the project ${namespace} runs there: name another with -p`)
  const swarm = (await isInSwarm(engine)) ? await readInventory(engine) : undefined
  const networks: Array<ListedNetwork & { readonly Containers?: object }> = []
  for (const { Id, Name, Scope } of await read<ReadonlyArray<ListedNetwork>>(engine, "/networks"))
    if (Scope !== "swarm" && stack.specs.networks.some(({ name }) => name === Name))
      networks.push(await read(engine, at("networks", Id)))
  const images: Record<string, string> = {}
  for (const container of containers.filter(({ State }) => State.Running))
    images[serviceOf(container)] = await exactImage(engine, container)
  const rank = (container: ProjectContainer): number => services.findIndex(({ Name }) => Name === serviceOf(container))
  const plan: ProjectMigration = {
    kind: "project",
    daemon,
    source: { ...options.source, name: namespace },
    ...(swarm === undefined && { pool: freeAddressing([report]).pool ?? "" }),
    images,
    digest: stack.digest,
    containers: containers
      .toSorted((a, b) => rank(a) - rank(b))
      .map(({ Id, State, HostConfig, NetworkSettings }) => ({
        id: Id,
        isRunning: State.Running,
        restartPolicy: HostConfig.RestartPolicy,
        aliases: Object.fromEntries(
          Object.entries(NetworkSettings.Networks).map(([name, { Aliases = [] }]) => [name, Aliases]),
        ),
      })),
    networks: networks.map(
      ({
        Name,
        Driver = "bridge",
        Labels = {},
        Options = {},
        IPAM = {},
        Internal = false,
        Attachable = false,
        EnableIPv6 = false,
      }) => ({
        ...{ Name, Driver, Labels, Options, IPAM, Internal, Attachable, EnableIPv6 },
      }),
    ),
  }
  const names = services.map(({ Name }) => descope(namespace, Name)).join(", ")
  const text = `The project ${namespace} becomes a stack in a swarm of one, on the same volumes and images.\nIt is AWAY while its containers stop and its services start, one after the other: ${names}.\n`
  return { plan, text, ...checkProject({ ...options, stack, containers, networks, swarm, report }) }
}

/** Tasks pull their tag, and a newer database may not read the volume. */
async function exactImage(engine: Engine, { Image, Config }: ProjectContainer): Promise<string> {
  const { RepoDigests = [] } = await read<{ readonly RepoDigests?: ReadonlyArray<string> }>(
    engine,
    `/images/${Image}/json`,
  )
  const [name = ""] = Config.Image.split("@")
  const digest = RepoDigests.find((one) => one.startsWith(`${name.replace(/:[^/]*$/, "")}@`))?.split("@")[1]
  return digest === undefined ? Image : `${name}@${digest}`
}

export const deployCommand = ({ files, envFiles, profiles, name }: ProjectSource): string =>
  [
    ...["drydock", "stack", "deploy", "--compat", "spec"],
    ...files.flatMap((file) => ["-c", file]),
    ...envFiles.flatMap((file) => ["--env-file", file]),
    ...profiles.flatMap((profile) => ["--profile", profile]),
    name,
  ]
    .map(shellWord)
    .join(" ")
