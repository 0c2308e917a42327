import * as api from "../api/index.ts"
import { at, type Engine } from "../engine-client.ts"
import { CliError } from "../errors.ts"
import { runIn } from "../tasks/exec.ts"
import { printStream } from "../tasks/output.ts"
import { addressLabel, belongingTo, type ClusterId, nodeLabel } from "./objects.ts"

export interface NodeContainer {
  readonly name: string
  readonly id: string
  readonly address: string
  readonly isRunning: boolean
}

export class UnknownMachine extends CliError {}

/** Crashes, starts and cuts off the nodes of a cluster. It finds their containers only by label, never by name. */
export class ContainerMachines {
  readonly engine: Engine
  readonly #cluster: ClusterId
  /** The links that are cut, as pairs of names in both orders. */
  readonly #cuts = new Set<string>()

  constructor(engine: Engine, cluster: ClusterId) {
    this.engine = engine
    this.#cluster = cluster
  }

  async list(): Promise<ReadonlyArray<NodeContainer>> {
    const containers = await api.listContainers(this.engine, belongingTo(this.#cluster))
    return containers
      .flatMap(({ Id: id, Labels, State }) => {
        const [name, address] = [Labels?.[nodeLabel], Labels?.[addressLabel]]
        return name && address ? { name, id, address, isRunning: State === "running" } : []
      })
      .sort((a, b) => a.name.localeCompare(b.name))
  }

  async find(name: string): Promise<NodeContainer> {
    const all = await this.list()
    const found = all.find((node) => node.name === name)
    if (found) return found
    throw new UnknownMachine(
      `no such machine: ${name} (there are ${all.map((node) => node.name).join(", ") || "none"})`,
    )
  }

  async crash(name: string): Promise<void> {
    const node = await this.find(name)
    if (!node.isRunning) return
    // A host without power does not close its connections, but the kernel closes those of killed processes.
    await this.run(node, "ip", "link", "set", "eth0", "down")
    await this.engine.post(at("containers", node.id, "/kill"))
    await api.waitForContainer(this.engine, node.id)
  }

  async stop(name: string): Promise<void> {
    await this.engine.post(at("containers", (await this.find(name)).id, "/stop"))
  }

  async start(name: string): Promise<void> {
    await this.engine.post(at("containers", (await this.find(name)).id, "/start"))
    if (this.#cuts.size > 0) await this.#applyCuts()
  }

  /** Cuts a node off from `other`, or without `other` from all other nodes. */
  async cut(name: string, other?: string): Promise<void> {
    await this.find(name)
    if (other === name) throw new CliError(`cannot cut ${name} off from itself`)
    const peers = other === undefined ? await this.list() : [await this.find(other)]
    for (const peer of peers) if (peer.name !== name) this.#cuts.add(`${name} ${peer.name}`).add(`${peer.name} ${name}`)
    await this.#applyCuts()
  }

  async heal(): Promise<void> {
    this.#cuts.clear()
    await this.#applyCuts()
  }

  /** Whether a node is cut off from all others. */
  isIsolated(name: string, all: ReadonlyArray<NodeContainer>): boolean {
    return all.length > 1 && this.#cutFrom(name, all).length === all.length - 1
  }

  /** Runs a command on a node, and returns both of its outputs. */
  async run({ id }: NodeContainer, ...Cmd: ReadonlyArray<string>): Promise<{ code: number; output: string }> {
    const { output, ...writers } = collector()
    const code = await runIn({ engine: this.engine, ...writers }, id, { Cmd })
    return { code, output: output() }
  }

  /** The last lines that a node's dockerd and daemon have logged. */
  async log({ id }: NodeContainer): Promise<string> {
    const { output, ...writers } = collector()
    const options = { query: { stdout: true, stderr: true, tail: 8 }, signal: new AbortController().signal }
    await printStream(writers, this.engine.stream(at("containers", id, "/logs"), options), false)
    return output()
  }

  #cutFrom(name: string, all: ReadonlyArray<NodeContainer>): ReadonlyArray<NodeContainer> {
    return all.filter((peer) => this.#cuts.has(`${name} ${peer.name}`))
  }

  /** Writes the cuts into each node's firewall. The receiver drops the packets, so the sender notices nothing. */
  async #applyCuts(): Promise<void> {
    const all = await this.list()
    const apply = async (node: NodeContainer): Promise<void> => {
      const rules = [
        "add table ip drydock-cuts",
        "add chain ip drydock-cuts peers { type filter hook prerouting priority -400; }",
        "flush chain ip drydock-cuts peers",
        ...this.#cutFrom(node.name, all).map(
          ({ address }) => `add rule ip drydock-cuts peers ip saddr ${address} drop`,
        ),
      ]
      const { code, output } = await this.run(node, "nft", rules.join("; "))
      if (code !== 0) throw new CliError(`cannot change the links of ${node.name}: ${output}`)
    }
    await Promise.all(all.filter(({ isRunning }) => isRunning).map(apply))
  }
}

function collector() {
  const chunks: Array<Buffer> = []
  const write = (chunk: string | Uint8Array): void => void chunks.push(Buffer.from(chunk))
  return { out: write, err: write, output: (): string => Buffer.concat(chunks).toString().trimEnd() }
}
