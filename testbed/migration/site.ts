import { execFile, spawn } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { promisify } from "node:util"
import { answering } from "../cluster.ts"
import type { Dockerd } from "../dockerd.ts"
import { eventually } from "../eventually.ts"
import { type Fleet, type FleetOptions, startFleet } from "../fleet.ts"
import { within } from "../lan.ts"
import { main, NodeProcess } from "../node-process.ts"

export interface SiteHost {
  readonly engine: Dockerd
  readonly daemon: NodeProcess
}

export interface CommandOutcome {
  /** Null: it was killed. */
  readonly exitCode: number | null
  readonly output: string
}

interface RunOptions {
  /** It is killed a moment after it has printed this. */
  readonly killAt?: RegExp
  readonly echo?: (text: string) => void
}

/** A swarm of Docker's own, with a daemon beside each engine that is in no swarm yet: where a migration begins. */
export class Site {
  readonly fleet: Fleet
  readonly folder: string
  readonly hosts: ReadonlyArray<SiteHost>
  readonly first: SiteHost

  static async start(managers: number, workers: number, options: Pick<FleetOptions, "links"> = {}): Promise<Site> {
    const site = new Site(await startFleet({ managers, workers, as: "swarm", ...options }))
    try {
      for (const { daemon } of site.hosts) daemon.start()
      for (const { daemon } of site.hosts) await answering(daemon)
      return site
    } catch (error) {
      await site.end()
      throw error
    }
  }

  private constructor(fleet: Fleet) {
    this.fleet = fleet
    this.folder = fleet.cluster.folder
    this.hosts = fleet.cluster.nodes.flatMap(({ name, address, machine }, index) => {
      const engine = fleet.engines[index]
      if (!engine || !machine) return []
      const options = { name, address, machine, folder: join(this.folder, name), engine: `unix://${engine.socketPath}` }
      return [{ engine, daemon: new NodeProcess({ ...options, flags: ["--publish-addr", "::"] }) }]
    })
    const [first] = this.hosts
    if (first === undefined) throw new Error("a site needs a host")
    this.first = first
  }

  /** The docker command, at the old swarm. */
  readonly docker = (...args: ReadonlyArray<string>): Promise<string> => this.first.engine.docker(...args)

  /** The docker command, at the new swarm. */
  readonly drydock = (...args: ReadonlyArray<string>): Promise<string> =>
    this.docker("-H", `unix://${this.first.daemon.socketPath}`, ...args)

  write(name: string, content: string | Uint8Array): string {
    const path = join(this.folder, name)
    writeFileSync(path, content)
    return path
  }

  /** Deploys to the old swarm, and waits until all runs and jobs are done. */
  async deploy(stacks: Readonly<Record<string, string>>): Promise<void> {
    for (const [name, text] of Object.entries(stacks))
      await this.docker("stack", "deploy", "-d", "--resolve-image=never", "-c", this.write(`${name}.yml`, text), name)
    const converged = async () => {
      const lines = (await this.docker("service", "ls", "--format", "{{.Replicas}}")).split("\n")
      return lines.every((line) => (line.includes("completed") ? /\((\d+)\/\1 / : /^([1-9]\d*)\/\1/).test(line))
    }
    await eventually("the stacks run", converged, { every_ms: 500 })
  }

  migrate(args: ReadonlyArray<string>, options?: RunOptions): Promise<CommandOutcome> {
    const nodes = this.hosts.flatMap(({ engine, daemon }) => [
      "--node",
      `${daemon.name}=unix://${engine.socketPath},unix://${daemon.socketPath}`,
    ])
    return this.run(["-H", `unix://${this.first.engine.socketPath}`, "migrate", "--yes", ...nodes, ...args], options)
  }

  /** The drydock command. */
  run(args: ReadonlyArray<string>, { killAt, echo }: RunOptions = {}): Promise<CommandOutcome> {
    const child = spawn(process.execPath, [main, ...args], { cwd: this.folder, stdio: ["ignore", "pipe", "pipe"] })
    let output = ""
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (chunk) => {
        output += chunk
        echo?.(String(chunk))
        if (killAt?.test(String(chunk))) setTimeout(() => child.kill("SIGKILL"), 400)
      })
    return new Promise((resolve) => child.on("close", (exitCode) => resolve({ exitCode, output })))
  }

  /** An HTTP request from outside the swarm. */
  async fetch({ daemon }: SiteHost, port: number, path = "/"): Promise<string> {
    const url = `http://${daemon.address}:${port}${path}`
    const { stdout } = await promisify(execFile)(
      ...within(this.fleet.outside.namespace, "curl", ["-sSf", "--noproxy", "*", "-m", "20", url]),
    )
    return stdout.trim()
  }

  /** How the engines and daemons are, and what they have said last. The cause of an engine's crash stands before its long trace. */
  logs(): string {
    const parts = this.hosts.flatMap(({ engine, daemon }) => {
      const said = readFileSync(join(engine.folder, "log"), "utf8")
      return [
        `The engine of ${daemon.name} ${engine.pid === undefined ? "has ended" : "runs"}:`,
        said.match(/^(?:panic|fatal error):[\s\S]{0,4000}/m)?.[0] ?? said.slice(-8_000),
        `Its daemon ${daemon.runs ? "runs" : "has ended"}:`,
        daemon.log().slice(-4_000),
      ]
    })
    return parts.join("\n")
  }

  async end(): Promise<void> {
    await Promise.all(this.hosts.map(({ daemon }) => daemon.retire()))
    await this.fleet.end()
  }
}
