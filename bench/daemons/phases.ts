import { execFileSync } from "node:child_process"
import { setTimeout as pause } from "node:timers/promises"
import type { ApiService, ApiTask } from "../../core/model/responses.ts"
import { answering } from "../../testbed/cluster.ts"
import type { LightNode } from "./light-nodes.ts"
import type { Managers } from "./managers.ts"
import { concurrently, send, sum } from "./measure.ts"

export interface Setting {
  readonly managers: Managers
  readonly workers: ReadonlyArray<LightNode>
  readonly nodes: number
  readonly tasks: number
  readonly clients: number
  /** Adds one worker to the swarm. */
  readonly joinWorker: (number: number) => Promise<void>
  /** Rejects when the phase's time is up. */
  readonly until: (condition: () => boolean) => Promise<void>
}

export interface Phase {
  readonly title: string
  /** Not measured. */
  readonly prepare?: (setting: Setting) => Promise<unknown>
  readonly run: (setting: Setting) => Promise<unknown>
  /** Printed after the phase's row, and not measured. */
  readonly remark?: (setting: Setting) => Promise<string>
}

const replicas = 100

const spec = (Name: string, Mode: object, Networks: ReadonlyArray<object> = []) => ({
  Name,
  TaskTemplate: {
    ContainerSpec: { Image: "busybox:1.36", Args: ["sleep", "1d"], Env: [`NAME=${Name}`, "LOG_LEVEL=info"] },
    Placement: { Constraints: ["node.role==worker"] },
    Networks,
  },
  Mode,
  UpdateConfig: { Parallelism: 0 },
})

const post = ({ managers }: Setting, path: string, body: object) => send(managers.leader.socketPath, path, { body })

const get = async <A>({ managers }: Setting, path: string): Promise<A> =>
  JSON.parse((await send(managers.leader.socketPath, path)).body.toString())

const countServices = async (setting: Setting, prefix: string): Promise<number> =>
  (await get<ReadonlyArray<ApiService>>(setting, "/services")).filter(({ Spec }) => Spec.Name.startsWith(prefix)).length

const starts = ({ workers }: Setting): number => sum(workers.map(({ counts }) => counts.starts))

export const allConnected = ({ workers, until }: Setting): Promise<void> =>
  until(() => workers.every(({ leader }) => leader !== undefined))

/** Runs `act`, and waits until so many more tasks have started. */
async function starting(setting: Setting, count: number, act: () => Promise<unknown>): Promise<void> {
  const expected = starts(setting) + count
  await act()
  await setting.until(() => starts(setting) >= expected)
}

/** A tenth of the tasks belong to one service, for the update. */
const largeShare = 0.1

/** In their order. The first two add only what a kept swarm lacks. */
export const phases: Readonly<Record<string, Phase>> = {
  join: {
    title: "nodes join",
    run: async (setting) => {
      const known = setting.workers.length
      await concurrently(2, setting.nodes - known, (i) => setting.joinWorker(known + i))
      await allConnected(setting)
    },
  },
  tasks: {
    title: "tasks are created and run",
    run: async (setting) => {
      const { socketPath } = setting.managers.leader
      const large = Math.round(setting.tasks * largeShare)
      const known = await countServices(setting, "small")
      const missing = Math.max(0, Math.ceil((setting.tasks - large) / replicas) - known)
      await starting(setting, missing * replicas, () =>
        concurrently(8, missing, (i) =>
          send(socketPath, "/services/create", {
            body: spec(`small${known + i}`, { Replicated: { Replicas: replicas } }),
          }),
        ),
      )
      if ((await countServices(setting, "large")) > 0) return
      await starting(setting, large, () =>
        post(setting, "/services/create", spec("large", { Replicated: { Replicas: large } })),
      )
    },
  },
  overlay: {
    title: "a global service starts on an overlay network",
    run: async (setting) => {
      const number = await countServices(setting, "global")
      const Name = `overlay${number}`
      const IPAM = { Config: [{ Subnet: `10.${200 + number}.0.0/16` }] }
      await post(setting, "/networks/create", { Name, Driver: "overlay", IPAM })
      await starting(setting, setting.workers.length, () =>
        post(setting, "/services/create", spec(`global${number}`, { Global: {} }, [{ Target: Name }])),
      )
    },
  },
  rolling: {
    title: "it is updated, ten tasks at a time",
    run: async (setting) => {
      const path = `/services/global${(await countServices(setting, "global")) - 1}`
      const { Spec, Version } = await get<ApiService>(setting, path)
      const TaskTemplate = { ...Spec.TaskTemplate, ForceUpdate: Version.Index }
      await starting(setting, setting.workers.length, () =>
        post(setting, `${path}/update?version=${Version.Index}`, {
          ...Spec,
          TaskTemplate,
          UpdateConfig: { Parallelism: 10 },
        }),
      )
    },
  },
  lists: {
    title: "clients list all tasks at once",
    run: ({ managers, clients }) =>
      concurrently(clients, clients, () => send(managers.leader.socketPath, "/tasks", { discard: true })),
  },
  status: {
    title: "the status and the other lists",
    run: async ({ managers }) => {
      for (const path of ["/drydock/status", "/networks", "/nodes", "/services?status=true", "/info"])
        await send(managers.leader.socketPath, path, { discard: true })
    },
  },
  update: {
    title: "a tenth of the tasks are updated at once",
    run: async (setting) => {
      const { Spec, Version } = await get<ApiService>(setting, "/services/large")
      const TaskTemplate = { ...Spec.TaskTemplate, ForceUpdate: Version.Index }
      await starting(setting, Spec.Mode?.Replicated?.Replicas ?? 0, () =>
        post(setting, `/services/large/update?version=${Version.Index}`, { ...Spec, TaskTemplate }),
      )
    },
  },
  loss: {
    title: "half of the nodes are lost at once, until their tasks run elsewhere",
    run: async (setting) => {
      // The first node stays: it keeps the network records for all.
      const lost = setting.workers.slice(Math.ceil(setting.workers.length / 2))
      const global = await countServices(setting, "global")
      await starting(setting, sum(lost.map(({ running }) => running.size - global)), async () => {
        for (const worker of lost) worker.cutOff()
      })
    },
    remark: async (setting) => {
      const filters = encodeURIComponent(JSON.stringify({ "desired-state": ["shutdown"] }))
      const stopped = await get<ReadonlyArray<ApiTask>>(setting, `/tasks?filters=${filters}`)
      const wasted = stopped.filter(({ Status }) => Status.State === "assigned")
      return `${wasted.length} replacements went to lost nodes, and were replaced again`
    },
  },
  return: {
    title: "they return, and stop their old tasks",
    run: async (setting) => {
      const { workers, tasks, until } = setting
      const wanted = tasks + workers.length * (await countServices(setting, "global"))
      for (const worker of workers) worker.reconnect()
      await allConnected(setting)
      await until(() => sum(workers.map(({ running }) => running.size)) < wanted + replicas)
    },
  },
  failover: {
    title: "the leader is killed, until all nodes are back",
    prepare: ({ managers, workers, until }) => until(() => workers.every(({ links }) => links === managers.all.length)),
    run: async ({ managers, workers, until }) => {
      const old = workers.find(({ leader }) => leader !== undefined)?.leader
      await managers.leader.end("SIGKILL")
      await until(() => workers.every(({ leader }) => leader !== undefined && leader !== old))
    },
  },
  restart: {
    title: "all managers restart on one core, and 30 s more",
    prepare: async ({ managers }) => {
      await managers.kill()
      for (const manager of managers.all) {
        manager.start()
        execFileSync("taskset", ["-acp", "0", String(manager.pid)])
      }
      for (const manager of managers.all) await answering(manager)
    },
    run: async (setting) => {
      await pause(30_000)
      await allConnected(setting)
    },
  },
}
