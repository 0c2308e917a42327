import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { type Duplex, Readable } from "node:stream"
import { setImmediate as turn } from "node:timers/promises"
import * as Effect from "effect/Effect"
import * as HttpEffect from "effect/http/HttpEffect"
import { onTestFinished } from "vitest"
import type { Cli } from "../../../cli/cli.ts"
import { main } from "../../../cli/run.ts"
import { engineOf } from "../../../client/connection/in-process.ts"
import { makeApp } from "../../../nodes/api/app.ts"
import type { Simulation } from "../../../sim/cluster/simulation.ts"
import type { SimulatedGateway } from "../../../sim/docker/api/local-engine.ts"
import type { SimulatedContainer } from "../../../sim/docker/engine/containers/container.ts"
import { ClusterApis } from "../../../sim/interactive/cluster-apis.ts"
import { PacedCluster } from "../../../sim/interactive/paced-cluster.ts"
import { LiveSession } from "../../../sim/session/live-session.ts"
import type { SessionOptions } from "../../../sim/session/session.ts"
import { defaultStart } from "../../../sim/world/world.ts"
import { hijack } from "../../../web/simulation/hijack.ts"

export interface Outcome {
  readonly code: number
  /** Both streams. */
  readonly text: string
}

/** A simulated cluster and the command line, on a clock that moves while the command waits. */
export class ProjectCluster {
  readonly cluster: Simulation
  /** Stands between the command and its manager. */
  intercept: ((request: Request, send: (instead?: Request) => Promise<Response>) => Promise<Response>) | undefined
  /** Replaces parts of the command's environment, such as its folder or its terminal. */
  parts: Partial<Cli> = {}
  readonly folder = mkdtempSync(join(tmpdir(), "drydock-project-"))
  /** The standard input of the commands. */
  input: { readonly text: string; readonly isTerminal?: boolean } | undefined
  readonly status: ClusterApis["status"]
  readonly #gateway: SimulatedGateway
  readonly #app: (request: Request) => Promise<Response>

  /** `servesMachines`: also the routes that only `drydock sim` has, for the screen and `drydock machine`. */
  constructor(options: Partial<SessionOptions> = {}, { servesMachines = false } = {}) {
    onTestFinished(() => rmSync(this.folder, { recursive: true }))
    const session = new LiveSession({ seed: "project", managers: 1, workers: 1, start: defaultStart, ...options })
    this.cluster = session.cluster
    this.cluster.converge()
    const paced = new PacedCluster(session, 1)
    Effect.runSync(paced.pause)
    const apis = new ClusterApis(paced, { hostOf: () => undefined, open: () => Effect.void, close: () => Effect.void })
    this.status = () => apis.status()
    const [host] = this.cluster.world.hosts
    if (host === undefined) throw new Error("there is no host")
    this.#gateway = apis.gateway(host)
    const simulation = servesMachines ? apis.simulation() : undefined
    const app = makeApp({ gateway: this.#gateway, simulation, hosts: [] })
    this.#app = HttpEffect.toWebHandler(Effect.runSync(app))
  }

  /** `stack deploy --compat spec` of the stack "shop". */
  deploy(file: string, ...flags: ReadonlyArray<string>): Promise<Outcome> {
    this.write("compose.yaml", file)
    return this.run("stack", "deploy", "--compat", "spec", "--resolve-image", "never", ...flags, "shop")
  }

  write(name: string, text: string): void {
    mkdirSync(dirname(join(this.folder, name)), { recursive: true })
    writeFileSync(join(this.folder, name), text)
  }

  /** What deploys write, without what the managers change by themselves. */
  objects() {
    const store = this.cluster.world.bestStore()
    const rows = (table: "services" | "networks" | "secrets" | "configs") =>
      [...(store?.all(table) ?? [])].map((row) => ({ ID: row.ID, Spec: row.Spec, previous: Object(row).PreviousSpec }))
    const files = { secrets: rows("secrets"), configs: rows("configs") }
    return { services: rows("services"), networks: rows("networks"), ...files, releases: store?.count("releases") }
  }

  engine(): Cli["engine"] {
    return engineOf(
      (request) => this.intercept?.(request, (sent = request) => this.#answer(sent)) ?? this.#answer(request),
      (path) => this.#hijack(path),
    )
  }

  async run(...args: ReadonlyArray<string>): Promise<Outcome> {
    let text = ""
    const write = (more: string | Uint8Array): void => {
      text += more
    }
    const connect = (): Cli => ({
      engine: this.engine(),
      ...(this.input && {
        console: {
          isTerminal: this.input.isTerminal === true,
          open: () => Readable.from([Buffer.from(this.input?.text ?? "")]),
          close: () => {},
          size: () => ({ rows: 24, columns: 120 }),
          onResize: () => () => {},
        },
      }),
      host: "",
      out: write,
      err: write,
      isTerminal: false,
      columns: 120,
      cwd: this.folder,
      env: { DOCKER_CONFIG: this.folder },
      stdin: async () => Buffer.from(""),
      now: () => this.cluster.now,
      // Fewer polls than a user would see.
      sleep: async (ms) => this.cluster.run(ms * 10),
      onInterrupt: () => () => {},
      ...this.parts,
    })
    const code = await main(args, { out: write, err: write, connect })
    return { code, text }
  }

  /** The containers of a service of the stack that have started, the earliest first. */
  started(service: string): ReadonlyArray<SimulatedContainer> {
    return this.cluster.world.hosts
      .flatMap(({ engine }) => engine.containers())
      .filter(({ Name, State }) => Name.startsWith(`shop_${service}.`) && State.Status !== "created")
      .sort((a, b) => Date.parse(a.State.StartedAt) - Date.parse(b.State.StartedAt))
  }

  /** What a shell command prints in a running task of a service. */
  shell(service: string, command: string): string {
    return this.cluster.exec(this.cluster.running(`shop_${service}`)[0], command).stdout.trim()
  }

  /** The clock moves for as long as the stream is open. */
  #hijack(path: string): Promise<Duplex> {
    const opening = hijack(this.#gateway, path)
    const clock = setInterval(() => this.cluster.run(10))
    const stop = () => clearInterval(clock)
    opening.then((stream) => stream.once("close", stop), stop)
    return opening
  }

  async #answer(request: Request): Promise<Response> {
    const whole = this.#app(request).then(async (response) =>
      response.body ? new Response(await response.arrayBuffer(), response) : response,
    )
    // What takes longer waits for something else than the clock, such as a module to be loaded.
    const end = this.cluster.now + 5_000
    while (this.cluster.now < end && (await Promise.race([whole, turn()])) === undefined) this.cluster.run(2)
    return whole
  }
}

export const startOf = (container: SimulatedContainer | undefined): number =>
  Date.parse(container?.State.StartedAt ?? "")
export const endOf = (container: SimulatedContainer | undefined): number =>
  Date.parse(container?.State.FinishedAt ?? "")
