import { oneOffSpec } from "../../../client/compose/one-off.ts"
import { wantedStack } from "../../../client/wanted-stack.ts"
import { seconds } from "../../../core/instant.ts"
import type { ContainerSpec, Mount } from "../../../core/model/container-spec.ts"
import { useOf } from "../../../core/model/mounts.ts"
import type { Service } from "../../../core/model/service.ts"
import { type Choice, nth } from "../../../sim/actions/cluster-row.ts"
import type { Action } from "../../../sim/actions/table.ts"
import type { Cluster } from "../../../sim/cluster/cluster.ts"
import type { EngineRequest } from "../../../sim/docker/engine/engine-request.ts"
import type { Host } from "../../../sim/world/host.ts"
import type { World } from "../../../sim/world/world.ts"
import { repairs } from "../dependencies/operations.ts"
import { returns } from "../serving/run.ts"
import { cronScript, isServer, listRunning, projectOf } from "./containers.ts"
import {
  backupImage,
  dataTarget,
  extras,
  homeLayout,
  projectSpecs,
  type Site,
  serverImage,
  targetOf,
} from "./project.ts"

/** What the steps of one run share. */
export interface Scene {
  readonly cluster: Cluster
  readonly site: Site
  /** A counter that makes names and versions unique. */
  serial: number
}

type Aim = (choice: Choice, scene: Scene) => Action | ReadonlyArray<Action> | undefined

export const servicesOf = (world: World): ReadonlyArray<Service> => [...(world.bestStore()?.all("services") ?? [])]

const databasesOf = (world: World, project: string): ReadonlyArray<Service> =>
  servicesOf(world).filter(({ Spec }) => projectOf(Spec.Name) === project && /^\w+_(db|postgres)$/.test(Spec.Name))

const deploy =
  (name: string, { renames = false, prune = true, choices = extras } = {}): Aim =>
  ({ world, n }, scene) => {
    const isDb = databasesOf(world, name)[0]?.Spec.Name !== `${name}_postgres`
    const database = isDb === renames ? "postgres" : "db"
    const file = { name, database, version: ++scene.serial, extra: nth(choices, n) ?? "nothing" }
    const stack = wantedStack(projectSpecs(scene.site, file))
    return { do: "request", request: { op: "stack.deploy", stack, keepImages: true, prune } }
  }

const remove =
  (project: string): Aim =>
  ({ world }) =>
    servicesOf(world).flatMap(
      ({ Spec }): ReadonlyArray<Action> =>
        projectOf(Spec.Name) === project ? [{ do: "remove-service", service: Spec.Name }] : [],
    )

const onDatabase =
  (act: (database: Service, choice: Choice, scene: Scene) => ReturnType<Aim>): Aim =>
  (choice, scene) => {
    const database = nth([...databasesOf(choice.world, "shop"), ...databasesOf(choice.world, "copy")], choice.n)
    return database && act(database, choice, scene)
  }

/** Chooses a host, usually one on which a database's task runs or has last run. */
function findHost({ world, host, m }: Choice): Host | undefined {
  const tasks = databasesOf(world, "shop").flatMap(({ ID }) => world.bestStore()?.find("tasks", "service", ID) ?? [])
  const last = tasks.findLast(({ Status }) => Status.ContainerStatus?.ContainerID)
  return world.host((m % 5 > 0 && last?.NodeID) || host)
}

type Fault = "crash" | "start" | "freeze" | "kill-daemon" | "isolate" | "drain" | "engine-down" | "engine-hangs"

const atHost =
  (...faults: ReadonlyArray<Fault>): Aim =>
  (choice) =>
    faults.map((fault) => ({ do: fault, host: findHost(choice)?.name ?? "" }))

/** `compose run -d` of a database. Without a command, that is a server. */
const composeRun = (command: ReadonlyArray<string>): Aim =>
  onDatabase(({ ID, Spec }, { world }, scene) => {
    const last = world.bestStore()?.find("tasks", "service", ID)
    const name = `${Spec.Name}-run-${++scene.serial}`
    const plain = { environment: new Map(), labels: {}, user: "", workdir: "", tty: false, interactive: false }
    const options = { ...plain, name, entrypoint: undefined, command, detach: true }
    const nodeId = last?.findLast(({ Status }) => Status.ContainerStatus?.ContainerID)?.NodeID
    return { do: "create-service", spec: oneOffSpec(Spec, options, nodeId) }
  })

export function tellEngine({ cluster }: Scene, host: Host, request: EngineRequest): undefined {
  if (host.hasEngine) cluster.apply({ type: "engine", host: host.name, request })
}

/** A mount of the site's directory alone, as the projects' databases have it. */
function directoryMount(site: Site): Mount {
  const { storage, directory } = site
  const mount = { ...storage, Target: targetOf(site) }
  if (directory === "") return mount
  if (useOf(storage).isVolume) return { ...mount, VolumeOptions: { ...storage.VolumeOptions, Subpath: directory } }
  return { ...mount, Source: `${storage.Source}/${directory}` }
}

/** `docker run -d`. The mount is the whole storage, unless it names another source. */
function dockerRun(scene: Scene, choice: Choice, mount: Mount, spec: ContainerSpec, restarts: boolean): undefined {
  const host = findHost(choice)
  if (host === undefined) return
  const containerId = String(++scene.serial).padStart(64, "c")
  const ContainerSpec = { ...spec, Mounts: [{ ...scene.site.storage, ...mount }] }
  const container = { name: `${isServer(spec) ? "old" : "backup"}${scene.serial}`, labels: {}, spec: { ContainerSpec } }
  const settings = { Config: {}, HostConfig: {}, ...(restarts && { RestartPolicy: { Name: "always" } }) }
  tellEngine(scene, host, { op: "create", containerId, container, settings })
  tellEngine(scene, host, { op: "start", containerId })
}

const runOldServer: Aim = (choice, scene) => {
  const { site } = scene
  if (site.mountsHome && choice.n % 2 === 0)
    return dockerRun(scene, choice, directoryMount(site), { Image: homeLayout.image }, true)
  const below = site.mountsHome ? `/${homeLayout.data}` : ""
  const Env = ["POSTGRES_PASSWORD=x", `PGDATA=${dataTarget}/${site.directory}${below}`]
  return dockerRun(scene, choice, { Target: dataTarget }, { Image: serverImage, Env }, true)
}

/** Stops the standalone servers. `docker stop` leaves the restart policy, so they return at the next boot. */
export function stopOldServers(scene: Scene): undefined {
  for (const { host, container, spec, service } of listRunning(scene.cluster.world))
    if (service === undefined && isServer(spec))
      tellEngine(scene, host, { op: "stop", containerId: container.Id, grace_ms: seconds(1) })
}

const runBackup: Aim = (choice, scene) =>
  dockerRun(
    scene,
    choice,
    { Target: "/source" },
    { Image: backupImage, Command: ["sleep", "86400"] },
    choice.n % 2 === 0,
  )

/** Runs a cron container with the database's mount, as with `--volumes-from`. */
const runCron: Aim = (choice, scene) =>
  dockerRun(scene, choice, directoryMount(scene.site), { Image: backupImage, Args: ["sh", "-c", cronScript] }, true)

const scale = (replicas: number): Aim => onDatabase(({ Spec }) => ({ do: "scale", service: Spec.Name, replicas }))

export const recover = (world: World): ReadonlyArray<Action> => [...repairs(world), ...returns(world)]

/** The steps of this suite. `n` selects a database or what a project has beside it, and `m` a host. */
export const writerOperations = {
  deploy: deploy("shop"),
  "deploy with job": deploy("shop", { choices: ["job"] }),
  "deploy with apps": deploy("shop", { choices: ["apps"] }),
  "rename with prune": deploy("shop", { renames: true }),
  "rename without prune": deploy("shop", { renames: true, prune: false }),
  "remove project": remove("shop"),
  "deploy copy": deploy("copy"),
  "remove copy": remove("copy"),
  "scale to 0": scale(0),
  "scale to 1": scale(1),
  "scale to 2": scale(2),
  "scale beyond the nodes": (choice, scene) => scale(choice.world.hosts.length + 1)(choice, scene),
  restart: onDatabase(({ Spec }) => ({ do: "force-update", service: Spec.Name })),
  "run jobs again": ({ world }) =>
    servicesOf(world).flatMap(
      ({ Spec }): ReadonlyArray<Action> =>
        Spec.Name.endsWith("_job") ? [{ do: "force-update", service: Spec.Name }] : [],
    ),
  "compose run server": composeRun([]),
  "compose run client": composeRun(["ls", dataTarget]),
  "run old server": runOldServer,
  "stop old servers": (_, scene) => stopOldServers(scene),
  "run backup": runBackup,
  "run cron": runCron,
  "crash host": atHost("crash"),
  "reboot host": atHost("crash", "start"),
  "stall daemon": atHost("freeze"),
  "kill daemon": atHost("kill-daemon"),
  "isolate host": atHost("isolate"),
  "drain host": atHost("drain"),
  "stop engine": atHost("engine-down"),
  "stall engine": atHost("engine-hangs"),
  "hand over": () => ({ do: "transfer" }),
  recover: ({ world }) => recover(world),
} satisfies Record<string, Aim>
