import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout as pause, setImmediate as turn } from "node:timers/promises"
import * as Effect from "effect/Effect"
import * as HttpEffect from "effect/http/HttpEffect"
import * as Result from "effect/Result"
import { onTestFinished } from "vitest"
import { parseArgs } from "../../../cli/args/parse.ts"
import type { Cli } from "../../../cli/cli.ts"
import type { Command } from "../../../cli/command.ts"
import { command as declared } from "../../../cli/migrate/command.ts"
import { migrate } from "../../../cli/migrate/migrate.ts"
import { engineOf } from "../../../client/connection/in-process.ts"
import type { Engine } from "../../../client/engine-client.ts"
import { CliError } from "../../../client/errors.ts"
import { leaveSwarm } from "../../../client/migrate/membership.ts"
import { makeApp } from "../../../nodes/api/app.ts"
import type { HostReport } from "../../../nodes/daemon/api/migration.ts"
import type { PortHandover } from "../../../nodes/network/ingress/handover.ts"
import { deployStack } from "../../../sim/cluster/deploy-file.ts"
import type { Simulation } from "../../../sim/cluster/simulation.ts"
import { ClusterApis } from "../../../sim/interactive/cluster-apis.ts"
import { PacedCluster } from "../../../sim/interactive/paced-cluster.ts"
import { LiveSession } from "../../../sim/session/live-session.ts"
import { defaultStart } from "../../../sim/world/world.ts"
import { hang_ms } from "../../support/eventually.ts"

class Killed extends Error {}

export interface Outcome {
  readonly exitCode: number | "killed"
  readonly output: string
}

/** A simulated swarm that stands for Docker's, and hosts of the same names without one, on a clock that moves while the command waits. */
export class TwoSwarms {
  readonly folder = mkdtempSync(join(tmpdir(), "drydock-migrate-"))
  readonly old: Simulation
  readonly new: Simulation
  /** What the daemons have been told, by host. */
  readonly handovers = new Map<string, ReadonlyArray<PortHandover>>()
  /** What the network doctor says. */
  findings: ReadonlyArray<string> = []
  /** Requests that changed something. The process dies before it hears the answer to the one numbered `killAt`. */
  writes = 0
  killAt = Number.POSITIVE_INFINITY
  /** Called whenever time has passed, and with each text that is printed. */
  observe: (printed?: string) => void = () => {}
  interrupt: (() => void) | undefined
  /** Changes answers on their way to the command. */
  rewrite: ((text: string, url: string) => string) | undefined
  reached: ReadonlyArray<string>
  /** The new swarm is not on the hosts of the old one. */
  isElsewhere = false
  readonly #engines = new Map<string, Engine>()

  constructor(stacks: Readonly<Record<string, string>>, hosts = 2) {
    const names = Array.from({ length: hosts }, (_, index) => `node${index + 1}`)
    this.reached = names
    onTestFinished(() => rmSync(this.folder, { recursive: true }))
    const nodes = names.map((name, index) => ({ name, role: index === 0 ? "manager" : "worker" }) as const)
    this.old = this.#serve(
      "old",
      new LiveSession({
        seed: "old",
        managers: 1,
        workers: hosts - 1,
        nodes,
        start: defaultStart,
        orchestrator: "swarm",
      }),
    )
    this.new = this.#serve("new", new LiveSession({ seed: "new", managers: 0, workers: hosts, start: defaultStart }))
    this.old.converge()
    this.old.act({ do: "label", host: "node2", labels: { disk: "ssd" } })
    for (const [name, text] of Object.entries(stacks)) this.deploy(name, text)
  }

  /** To the old swarm. Every file holds "hunter2". */
  deploy(name: string, text: string): void {
    deployStack({ text }, name, (request) => this.old.request(request), {
      readFile: () => Result.succeed(Buffer.from("hunter2")),
    })
    this.old.run(15_000)
  }

  /** A daemon leaves the new swarm by force. */
  async leave(host: string): Promise<void> {
    const daemon = this.#engines.get(`new://${host}`)
    if (daemon) await leaveSwarm(daemon)
  }

  /** `drydock migrate --yes` with the ways to the hosts. */
  migrate(...args: ReadonlyArray<string>): Promise<Outcome> {
    return this.run([
      "--yes",
      "--settle=500ms",

      ...this.reached.flatMap((name) => ["--node", `${name}=old://${name},new://${name}`]),
      ...args,
    ])
  }

  /** The last run's lock may outlast it: a child that another test's thread is starting holds all sockets between its fork and its exec. */
  async run(args: ReadonlyArray<string>, other?: Command): Promise<Outcome> {
    const end = performance.now() + hang_ms
    let outcome = await this.#runOnce(args, other)
    while (outcome.output.startsWith("another 'drydock migrate' is using") && performance.now() < end) {
      await pause(20)
      outcome = await this.#runOnce(args, other)
    }
    this.killAt = Number.POSITIVE_INFINITY
    return outcome
  }

  async #runOnce(args: ReadonlyArray<string>, other?: Command): Promise<Outcome> {
    const connect = (target: string): Engine =>
      this.#engines.get(target) ?? engineOf(() => Promise.reject(new CliError("nobody there")))
    const own: typeof declared = { ...declared, run: (cli, input) => migrate(cli, connect, input) }
    const command: Command = other ?? own
    let output = ""
    const out = (text: string | Uint8Array): void => {
      output += text
      this.observe(String(text))
    }
    const cli: Cli = {
      engine: connect("old://node1"),
      host: "",
      out,
      err: out,
      isTerminal: false,
      columns: 120,
      cwd: this.folder,
      env: { DOCKER_HOST: "old://node1", DOCKER_CONFIG: this.folder },
      stdin: async () => Buffer.from(""),
      now: () => this.old.now,
      sleep: async (ms) => this.#pass(ms),
      onInterrupt: (act) => {
        this.interrupt = act
        return () => {
          this.interrupt = undefined
        }
      },
    }
    try {
      await command.run(cli, Result.getOrThrow(parseArgs(args, command.flags)))
      return { exitCode: 0, output }
    } catch (error) {
      if (this.writes >= this.killAt) return { exitCode: "killed", output }
      if (error instanceof CliError) return { exitCode: error.exitCode, output: output + error.message }
      throw error
    }
  }

  #pass(ms: number): void {
    this.old.run(ms)
    this.new.run(ms)
    this.observe()
  }

  #serve(side: string, session: LiveSession): Simulation {
    const paced = new PacedCluster(session, 1)
    Effect.runSync(paced.pause)
    const apis = new ClusterApis(paced, { hostOf: () => undefined, open: () => Effect.void, close: () => Effect.void })
    for (const host of session.cluster.world.hosts) {
      const app = HttpEffect.toWebHandler(
        Effect.runSync(makeApp({ gateway: apis.gateway(host), simulation: undefined, hosts: [] })),
      )
      const answer = async (request: Request): Promise<Response> => {
        const response = (await this.#daemonAnswer(host.name, request)) ?? (await app(request))
        if (this.rewrite) return new Response(this.rewrite(await response.text(), request.url), response)
        return response.body ? new Response(await response.arrayBuffer(), response) : response
      }
      this.#engines.set(
        `${side}://${host.name}`,
        engineOf((request) => this.#during(request, answer)),
      )
    }
    return session.cluster
  }

  async #during(request: Request, answer: (request: Request) => Promise<Response>): Promise<Response> {
    if (this.writes >= this.killAt) throw new Killed()
    const response = answer(request)
    // What takes longer waits for something else than the clock, such as a module to be loaded.
    const end = this.old.now + 30_000
    while (this.old.now < end && (await Promise.race([response, turn()])) === undefined) this.#pass(10)
    if (request.method !== "GET" && ++this.writes >= this.killAt) throw new Killed()
    return await response
  }

  /** The routes that only a daemon on a real host has. */
  async #daemonAnswer(nodeName: string, request: Request): Promise<Response | undefined> {
    if (request.url.endsWith("/doctor")) return Response.json({ findings: this.findings })
    if (request.url.endsWith("/drydock/handovers")) {
      this.handovers.set(nodeName, JSON.parse(await request.text()))
      return new Response()
    }
    if (!request.url.endsWith("/drydock/host")) return undefined
    return Response.json({
      nodeName,
      swarmNodeId: this.isElsewhere ? "" : this.old.node(nodeName).ID,
      freeMemory_bytes: 2 ** 30,
      canManage: true,
      listenHost: "0.0.0.0",
      problems: [],
      tcpPorts: [],
      udpPorts: [],
      subnets: [],
    } satisfies HostReport)
  }
}

/** The hosts on whose engines a container of a service runs. */
export const hostsRunning = (cluster: Simulation, service: string): ReadonlyArray<string> =>
  cluster.world.hosts.flatMap(({ name, engine }) =>
    engine
      .containers()
      .filter(({ Name, State }) => Name.startsWith(`${service}.`) && State.Status === "running")
      .map(() => name),
  )

/** A stack of services that sleep, each with more keys in YAML's flow style. */
export const stack = (services: Readonly<Record<string, string>>, rest = ""): string =>
  `services:\n${Object.entries(services)
    .map(([name, keys]) => `  ${name}: { image: busybox, command: sleep 1d, stop_grace_period: 1s, ${keys} }\n`)
    .join("")}${rest}`
