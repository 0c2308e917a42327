import { createHash } from "node:crypto"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { removeFolder, taskFilesFolder } from "../nodes/engine/docker/files-folder.ts"
import { nameServerSocket } from "../nodes/network/names/server-process.ts"
import { atExit, removeWithMounts, unmountBelow } from "./clean-up.ts"
import { eventually, hang_ms } from "./eventually.ts"
import type { Machine } from "./lan.ts"
import { NodeProcess } from "./node-process.ts"
import { nodesOf, tokensOf } from "./views.ts"

export interface HostPlace {
  readonly engine: string
  readonly machine?: Machine
  readonly flags?: ReadonlyArray<string>
  readonly env?: Readonly<Record<string, string>>
  readonly swarm?: string
  readonly program?: string
  readonly wrapper?: ReadonlyArray<string>
  readonly fakeClock?: boolean
  /** More of its request to init or join. */
  readonly membership?: Readonly<Record<string, unknown>>
}

export interface ClusterOptions {
  readonly managers: number
  readonly workers: number
  /** Where each node is: managers first. */
  readonly place: (index: number) => HostPlace
}

/** Managers come first. */
export const nodeName = (index: number, managers: number): string =>
  index < managers ? `manager${index + 1}` : `worker${index - managers + 1}`

/** A cluster of real daemon processes on this host. Callers must stop it. */
export class LiveCluster {
  readonly folder = mkdtempSync(join(tmpdir(), "drydock-live-"))
  readonly nodes: ReadonlyArray<NodeProcess>
  readonly managers: ReadonlyArray<NodeProcess>
  readonly #membership: Array<object> = []
  readonly #cancelRemoval = atExit(() => removeWithMounts(this.folder))

  private constructor({ managers, workers, place }: ClusterOptions) {
    // Two clusters at the same time do not meet.
    const [a = 0, b = 0] = createHash("sha256").update(this.folder).digest()
    this.nodes = Array.from({ length: managers + workers }, (_, index) => {
      const name = nodeName(index, managers)
      const { machine, membership = {}, ...options } = place(index)
      this.#membership.push(membership)
      const address = machine?.address ?? `127.${1 + (a % 250)}.${b}.${index + 1}`
      return new NodeProcess({
        name,
        folder: join(this.folder, name),
        address,
        ...options,
        ...(machine && { machine }),
      })
    })
    this.managers = this.nodes.slice(0, managers)
  }

  static async start(options: ClusterOptions): Promise<LiveCluster> {
    const cluster = new LiveCluster(options)
    try {
      for (const node of cluster.nodes) node.start()
      for (const node of cluster.nodes) await answering(node)
      await cluster.#joinAll()
      return cluster
    } catch (error) {
      await cluster.end()
      throw error
    }
  }

  /** The manager that leads, as one of those that answer sees it; undefined when none says so. */
  async leader(): Promise<NodeProcess | undefined> {
    for (const manager of this.managers) {
      if (!manager.runs || manager.paused) continue
      const { status, body } = await manager.call("GET", "/nodes", { timeout_ms: 2_000 })
      if (status !== 200) continue
      const leader = nodesOf(body).find(({ ManagerStatus }) => ManagerStatus?.Leader === true)
      return this.nodes.find(({ address }) => `${address}:2377` === leader?.ManagerStatus?.Addr)
    }
    return undefined
  }

  /** Ends every process and leaves nothing behind, but, to look into it, the folder when it is to be kept. */
  async end({ keep = false }: { readonly keep?: boolean } = {}): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.retire()))
    for (const node of this.nodes) {
      const dataDir = dirname(node.databasePath)
      await removeFolder(taskFilesFolder(dataDir))
      // A name server outlives its daemon, but not its socket.
      if (process.getuid?.() === 0) rmSync(nameServerSocket(dataDir), { force: true })
    }
    this.#cancelRemoval()
    unmountBelow(this.folder)
    if (!keep) rmSync(this.folder, { recursive: true, force: true })
  }

  async #joinAll(): Promise<void> {
    const [first, ...others] = this.nodes
    if (first === undefined) return
    const listen = (node: NodeProcess) => ({
      ListenAddr: `${node.address}:2377`,
      AdvertiseAddr: node.address,
      ...this.#membership[this.nodes.indexOf(node)],
    })
    await post(first, "/swarm/init", { Spec: {}, ...listen(first) })
    const tokens = tokensOf(await first.get("/swarm")).JoinTokens
    for (const node of others) {
      const JoinToken = this.managers.includes(node) ? tokens.Manager : tokens.Worker
      await post(node, "/swarm/join", { ...listen(node), RemoteAddrs: [`${first.address}:2377`], JoinToken })
    }
    await eventually("every node is in the swarm", async () => {
      const ready = nodesOf(await first.get("/nodes")).filter(({ Status }) => Status.State === "ready")
      if (ready.length !== this.nodes.length) throw new Error(`${ready.length} of ${this.nodes.length} are ready`)
    })
  }
}

/** Waits until a daemon's API answers. Fails with the end of its log if the process has exited. */
export async function answering(node: NodeProcess): Promise<void> {
  const answers = async () => !node.runs || (await node.call("GET", "/_ping")).status === 200
  await eventually(`${node.name} answers`, answers, { context: () => node.log().slice(-2_000) })
  if (!node.runs)
    throw new Error(`${node.name} has ended:
${node.log().slice(-2_000)}`)
}

/** Sends a request that must succeed. */
export async function post(node: NodeProcess, path: string, body?: unknown): Promise<void> {
  const { status, error } = await node.call("POST", path, { body, timeout_ms: hang_ms })
  if (status !== 200 && status !== 201) throw new Error(`${node.name}: POST ${path}: ${status} ${error}`)
}
