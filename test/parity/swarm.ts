import { mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { Node } from "../../core/model/node.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import type { TaskStatus } from "../../core/model/task.ts"
import type { Answer } from "../../testbed/api.ts"
import type { Dockerd } from "../../testbed/dockerd.ts"
import { hang_ms } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { hostFolder } from "./case.ts"
import { configs, secrets } from "./cases/all.ts"
import { guest, networks } from "./cases/networks.ts"
import { templatedConfigs } from "./cases/templates.ts"

/** What is read here of a task in the API. */
export interface ApiTask {
  readonly ID: string
  readonly ServiceID?: string
  readonly NodeID?: string
  readonly Slot?: number
  readonly CreatedAt: string
  readonly DesiredState: string
  readonly Status: TaskStatus
  readonly NetworksAttachments?: ReadonlyArray<{
    readonly Network: { readonly Spec: { readonly Name: string } }
    readonly Addresses?: ReadonlyArray<string>
  }>
}

export interface SwarmState {
  readonly nodes: ReadonlyArray<Node>
  readonly services: ReadonlyArray<Service>
  /** Oldest first. */
  readonly tasks: ReadonlyArray<ApiTask>
}

const engineFlags = ["--node-generic-resource", "ssd=4", "--node-generic-resource", "gpu=g1"]

/** A manager and a worker with a real engine each, in Docker's swarm or in Drydock's, with all that the cases refer to. */
export class ParitySwarm {
  readonly fleet: Fleet
  /** What `hostFolder` stands for. */
  readonly folder: string
  /** Of networks, secrets and configs, by name. */
  readonly ids = new Map<string, string>()
  /** The container that `docker run` has put on a network. */
  guest = { id: "", address: "" }

  private constructor(fleet: Fleet) {
    this.fleet = fleet
    this.folder = join(fleet.cluster.folder, "host")
  }

  static async start(as: "swarm" | "drydock"): Promise<ParitySwarm> {
    const swarm = new ParitySwarm(await startFleet({ managers: 1, workers: 1, as, engineFlags }))
    try {
      await swarm.#prepare()
      return swarm
    } catch (error) {
      await swarm.fleet.end()
      throw error
    }
  }

  /** Docker 28.5 ignores `Networks` beside the task template from API 1.44 on. */
  create(spec: ServiceSpec): Promise<Answer> {
    return this.#call("POST", `${spec.Networks ? "/v1.43" : ""}/services/create`, this.#withIds(spec))
  }

  /** Replaces a service's tasks, as `docker service update --force` does. */
  async forceUpdate(name: string): Promise<void> {
    const { Version, Spec } = await this.#ask<Service>("GET", `/services/${name}`)
    const TaskTemplate = { ...Spec.TaskTemplate, ForceUpdate: (Spec.TaskTemplate.ForceUpdate ?? 0) + 1 }
    await this.#ask("POST", `/services/${name}/update?version=${Version.Index}`, { ...Spec, TaskTemplate })
  }

  async state(): Promise<SwarmState> {
    const tasks = await this.#ask<ReadonlyArray<ApiTask>>("GET", "/tasks")
    return {
      nodes: await this.#ask("GET", "/nodes"),
      services: await this.#ask("GET", "/services"),
      tasks: tasks.toSorted((a, b) => Date.parse(a.CreatedAt) - Date.parse(b.CreatedAt)),
    }
  }

  engineOf(hostname: string): Dockerd {
    const engine = this.fleet.engines[this.fleet.cluster.nodes.findIndex(({ name }) => name === hostname)]
    if (engine === undefined) throw new Error(`there is no host ${hostname}`)
    return engine
  }

  async #prepare(): Promise<void> {
    mkdirSync(join(this.folder, "inner"), { recursive: true })
    writeFileSync(join(this.folder, "note"), "from the host")
    writeFileSync(join(this.folder, "inner/part"), "")
    for (const network of networks)
      this.ids.set(network.Name, (await this.#ask<{ Id: string }>("POST", "/networks/create", network)).Id)
    await this.#store("secrets", secrets)
    await this.#store("configs", configs)
    await this.#store("configs", templatedConfigs, { Templating: { Name: "golang" } })
    const worker = this.engineOf("worker1")
    const api = `unix://${this.fleet.cluster.nodes[1]?.socketPath}`
    const id = await worker.docker("--host", api, "run", "--detach", ...guest, "busybox:1.36", "sleep", "1d")
    const address = await worker.docker("inspect", "-f", "{{.NetworkSettings.Networks.front.IPAddress}}", id)
    this.guest = { id, address }
  }

  async #store(kind: string, contents: Readonly<Record<string, string | Buffer>>, more: object = {}): Promise<void> {
    for (const [Name, data] of Object.entries(contents)) {
      const body = { Name, Data: Buffer.from(data).toString("base64"), ...more }
      this.ids.set(Name, (await this.#ask<{ ID: string }>("POST", `/${kind}/create`, body)).ID)
    }
  }

  #withIds(spec: ServiceSpec): unknown {
    return JSON.parse(JSON.stringify(spec).replaceAll(hostFolder, this.folder), (key, value: unknown) =>
      ["SecretID", "ConfigID", "Config"].includes(key) ? this.ids.get(String(value)) : value,
    )
  }

  #call(method: "GET" | "POST", path: string, body?: unknown): Promise<Answer> {
    const [manager] = this.fleet.cluster.managers
    if (manager === undefined) throw new Error("there is no manager")
    return manager.call(method, path, { body, timeout_ms: hang_ms })
  }

  /** The type of the response is the caller's word. */
  async #ask<A>(method: "GET" | "POST", path: string, body?: unknown): Promise<A> {
    const answer = await this.#call(method, path, body)
    if (answer.error !== "") throw new Error(`${method} ${path}: ${answer.status} ${answer.error}`)
    return answer.body as A
  }
}
