import { descope, type LoadedStack, type StackSpecs, type StackTarget } from "../../compose/index.ts"
import { shellWord } from "../../core/shell-word.ts"
import { freeAddressing } from "../../nodes/network/free-addressing.ts"
import * as api from "../api/index.ts"
import type { Engine } from "../engine-client.ts"
import { CliError } from "../errors.ts"
import { hostTarget } from "../stack-target.ts"
import { withoutNulls } from "../without-nulls.ts"
import type { MigrationContext } from "./context.ts"
import { type ListedNetwork, readInventory } from "./inventory.ts"
import { isInSwarm } from "./membership.ts"
import type { ProjectMigration, Proposal } from "./plan.ts"
import { checkProject, type ProjectContainer, projectLabel, serviceOf } from "./project-checks.ts"
import { noDaemon } from "./survey.ts"

export type ProjectSource = ProjectMigration["source"]

export interface ProjectStack {
  /** The stack's specs, with the services in the order of their dependencies. */
  readonly specs: StackSpecs
  readonly ignored: LoadedStack["ignored"]
  /** The services on which others depend. */
  readonly needed: ReadonlySet<string>
  /** A digest of the specs, too short to try passwords against. */
  readonly digest: string
}

/** The functions that a project's migration needs in addition to the context. */
export interface ProjectTools {
  /** Reads the project as the stack of the same name, whose volumes therefore have the same names, too. */
  readStack(source: ProjectSource, target: StackTarget): Promise<ProjectStack>
  /** Creates the stack's objects, and does not wait for its tasks. */
  deploy(engine: Engine, specs: StackSpecs): Promise<void>
}

export async function projectContainers(engine: Engine, project: string): Promise<ReadonlyArray<ProjectContainer>> {
  const listed = await api.listContainers(engine, {
    query: { all: true },
    filters: [["label", `${projectLabel}=${project}`]],
  })
  const found: Array<ProjectContainer> = []
  // Keep only containers with compose's hash. Tasks have the project's label too, if compose has built their image.
  for (const { Id, Labels } of listed)
    if (Labels?.["com.docker.compose.config-hash"]) found.push(withoutNulls(await api.inspectContainer(engine, Id)))
  return found
}

interface ProjectOptions {
  readonly daemon: string
  readonly source: ProjectSource
  readonly discardAnonymousVolumes: boolean
}

/** Plans the migration of a docker compose project, through the daemon beside its engine. It changes nothing. */
export async function planProject(
  { connect }: MigrationContext,
  { readStack }: ProjectTools,
  options: ProjectOptions,
): Promise<Proposal<ProjectMigration>> {
  const { daemon } = options
  const engine = connect(daemon)
  const report = await api.inspectHost(engine).catch((error: unknown) => {
    throw new CliError(noDaemon(daemon, error))
  })
  const stack = await readStack(options.source, hostTarget(report))
  const { namespace, services } = stack.specs
  const containers = await projectContainers(engine, namespace)
  if (!containers.some(({ State }) => State.Running))
    throw new CliError(`no container of the project ${namespace} is running there: choose another project with -p`)
  const swarm = (await isInSwarm(engine)) ? await readInventory(engine) : undefined
  const networks: Array<ListedNetwork> = []
  for (const { Id, Name, Scope } of await api.listNetworks(engine))
    if (Scope !== "swarm" && stack.specs.networks.some(({ name }) => name === Name))
      networks.push(withoutNulls(await api.inspectNetwork(engine, Id)))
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
        restartPolicy: HostConfig?.RestartPolicy ?? { Name: "no", MaximumRetryCount: 0 },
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
        Name,
        Driver,
        Labels,
        Options,
        IPAM,
        Internal,
        Attachable,
        EnableIPv6,
      }),
    ),
  }
  const names = services.map(({ Name }) => descope(namespace, Name)).join(", ")
  const text = `The project ${namespace} becomes a stack in a swarm of one, on the same volumes and images.\nIt is DOWN while its containers stop and its services start, one after the other: ${names}.\n`
  return { plan, text, ...checkProject({ ...options, stack, containers, networks, swarm, report }) }
}

/** A container's image by digest, or else by ID. Tasks pull their tag, and a newer database may not read the volume. */
async function exactImage(engine: Engine, { Image, Config }: ProjectContainer): Promise<string> {
  const { RepoDigests = [] } = withoutNulls(await api.inspectImage(engine, Image))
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
