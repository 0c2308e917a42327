import * as Result from "effect/Result"
import { file, folder } from "../../../core/files/entry.ts"
import { seconds } from "../../../core/instant.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { complete } from "../../../core/work.ts"
import { createBackup } from "../../../nodes/node/backup/create.ts"
import { encodeHeader } from "../../../nodes/node/backup/format.ts"
import type { Simulation } from "../../../sim/cluster/simulation.ts"
import { Cluster, type ClusterOptions } from "../../../sim/index.ts"

/** A service on the workers with the volume `Source` at /data. */
export const withVolume = (Name: string, policy: string | undefined, Source = "data", Replicas = 1): ServiceSpec => ({
  Name,
  Labels: policy === undefined ? {} : { "drydock.volume": policy },
  Mode: { Replicated: { Replicas } },
  TaskTemplate: {
    ContainerSpec: { Image: "nginx:1", Mounts: [{ Type: "volume", Source, Target: "/data" }] },
    Placement: { Constraints: ["node.role==worker"] },
  },
})

/** The same as `database`, without a label, in a cluster that protects no volume by default. */
export const unprotected = (options: Partial<ClusterOptions> = {}) => database(undefined, options, "per-node")

/** The service "db" runs on worker1, and has written "first" to the volume "data". worker2 is free. */
export function database(policy: string | undefined, options: Partial<ClusterOptions> = {}, byDefault?: "per-node") {
  const cluster = new Cluster({ seed: "volumes", managers: 1, workers: 2, ...options })
  if (byDefault && options.orchestrator !== "swarm") cluster.request({ op: "volume.default", policy: byDefault })
  const runsOn = (host: string, service = "db") =>
    cluster.runUntil(() => cluster.running(service).some((task) => cluster.hostOf(task) === host), {
      within: seconds(120),
      what: `${service} on ${host}`,
    })
  const shell = (command: string, service = "db") => cluster.exec(cluster.running(service)[0], command).stdout
  const volume = (name = "data") => cluster.request({ op: "volume.homes", name }).Volumes[0]
  /** Without a request, which would let time pass. */
  const reaches = (state: string | undefined) =>
    cluster.runUntil(() => cluster.world.bestStore()?.get("volumes", "data")?.Move?.State === state, {
      within: seconds(300),
      what: `a move that is ${state}`,
    })
  /** What `docker service ps` shows for the task that waits. */
  function waiting(service = "db") {
    const error = () => cluster.tasks(service).find(({ Status }) => Status.State === "pending")?.Status.Err
    cluster.runUntil(() => error() !== undefined, { within: seconds(60), what: "a task that waits" })
    cluster.run(seconds(1))
    return error()
  }
  const move = (node?: string) =>
    cluster.request({ op: "volume.move", name: "data", ...(node && { node }), verify: false })
  const use = (node: string, empty = false) => cluster.request({ op: "volume.use", name: "data", node, empty })
  const engine = (host: string) => cluster.world.host(host)?.engine
  /** The file "log" in each volume on a host's disk. */
  const disk = (host: string) =>
    Object.fromEntries(
      (engine(host)?.volumes() ?? []).map(({ Name }) => {
        const entry = engine(host)?.volumeFiles(Name).entries.get("log")
        return [Name, entry?.type === "file" ? entry.data : ""]
      }),
    )
  /** As `docker run -v data:/data` does on that host: it creates the volume, and may write to it. */
  function byHand(host: string, log?: string) {
    const volume = {
      Name: "data",
      Driver: "local",
      Mountpoint: "",
      CreatedAt: "",
      Scope: "local",
      Labels: {},
      Options: {},
    } as const
    engine(host)?.putVolume(volume, folder({}, new Map(log === undefined ? [] : [["log", file(log)]])))
  }
  const prune = (host: string) =>
    cluster.apply({ type: "engine", host, request: { op: "remove-volume", name: "data" } })
  /** "host: log" for each running task, after things have settled. */
  function seen(service = "db") {
    cluster.run(seconds(40))
    const read = (task: ReturnType<Cluster["running"]>[number]) =>
      cluster.exec(task, "cat /data/log").stdout.trim().replaceAll("\n", " ")
    return cluster
      .running(service)
      .map((task) => `${cluster.hostOf(task)}: ${read(task)}`)
      .sort()
  }
  cluster.pause("worker2")
  cluster.createService(withVolume("db", policy))
  runsOn("worker1")
  cluster.activate("worker2")
  shell("echo first > /data/log")
  return { cluster, runsOn, shell, volume, reaches, waiting, move, use, disk, byHand, prune, seen }
}

export const withTask = (spec: ServiceSpec, more: Partial<ServiceSpec["TaskTemplate"]>): ServiceSpec => ({
  ...spec,
  TaskTemplate: {
    ...spec.TaskTemplate,
    ...more,
    ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, ...more.ContainerSpec },
  },
})

export const pinnedTo = (host: string) => ({ Placement: { Constraints: [`node.hostname==${host}`] } })

/** Another program that writes to the volume "data". */
export const sidecar = (name: string): ServiceSpec =>
  withTask(withVolume(name, undefined), { ContainerSpec: { Image: "busybox:1", Command: ["sleep", "86400"] } })

/** Returns a function that restores the backup on the manager's host, while the workers keep running. */
export function backUp(cluster: Simulation) {
  const { header, snapshot } = Result.getOrThrow(complete(createBackup(cluster.world.bestStore(), 0)))
  const backup = Buffer.concat([encodeHeader(header), snapshot]).toString("base64")
  return (wait = seconds(60)) => {
    cluster.act({ do: "isolate", host: "manager1" })
    cluster.act({ do: "leave", host: "manager1", force: true })
    cluster.apply({ type: "restore", host: "manager1", request: { listenAddr: "", advertiseAddr: "" }, backup })
    cluster.act({ do: "heal" })
    cluster.run(wait)
  }
}
