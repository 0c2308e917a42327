import { fileURLToPath } from "node:url"
import * as Result from "effect/Result"
import { CliError } from "../../client/errors.ts"
import { orchestratorOf } from "../../rehearsal/snapshot/orchestrator.ts"
import { guessedNodes } from "../../sim/assumptions/capacity.ts"
import { worldOf } from "../../sim/assumptions/nodes.ts"
import { bool, float, text, uint } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { atLeast, command as declare } from "../command.ts"
import { engineVersionOption, nodeOptions, nodeSetup } from "./node-setup.ts"
import { nodesForFile } from "./own-nodes.ts"

/** The stack that --demo deploys, as `npm start` does. */
const demoStack = { file: fileURLToPath(new URL("../../../examples/voting-app.yml", import.meta.url)), name: "shop" }

export const command = declare({
  usage: "[OPTIONS] [FILE...]",
  arity: atLeast(0),
  flags: {
    managers: uint("Number of managers, 0 to 7; 0 creates machines without a swarm (default 3)"),
    workers: uint("Number of workers (default 3)"),
    port: uint(
      "API port of the first manager, followed by the others'; 0 selects free ports (default 2375, or the next free one)",
    ),
    speed: float("Speed of simulated time (default 1)"),
    seed: text("Seed for all random choices (default: a new one)"),
    as: text('What to simulate: "drydock", or "swarm" for Docker Swarm', { initial: "drydock" }),
    node: nodeOptions,
    "engine-version": engineVersionOption,
    like: text("Copy a swarm: a docker context, an address, or a file of 'drydock snapshot'"),
    stack: text("Compose file to deploy; its external objects are created first"),
    name: text("Name of the stack to deploy; a FILE is named after itself or its folder", { initial: "shop" }),
    demo: bool("Deploy an example application"),
    lenient: bool("Keep tasks running that would fail on a real cluster, such as postgres without a password"),
    record: text("Record the session to a new file, including secrets, for 'drydock watch --replay'"),
    "no-screen": bool("Print events instead of showing a live screen"),
  },
  examples: [
    ["drydock sim", "Start three managers and three workers, on ports from 2375"],
    ["drydock sim docker-stack.yml", "Run a stack or compose file, and assume what it expects of its cluster"],
    ["drydock sim --as swarm", "Behave as Docker Swarm does, where Drydock differs"],
    ["drydock sim --demo", "Also deploy an example application"],
    [
      "drydock sim --managers 0 --workers 5",
      "Start five machines without a swarm, to create one with 'docker swarm init'",
    ],
    [
      "drydock sim --record monday.jsonl",
      "Record the session, to replay it with 'drydock watch --replay monday.jsonl'",
    ],
    ["drydock sim --node workers,memory=64G --node worker1,label=disk=ssd", "Configure resources and labels"],
    [
      "drydock sim --managers 5 --workers 20 --speed 10 --seed monday",
      "Start a larger cluster that runs ten times as fast",
    ],
  ],
  async run(cli, { flags, changed, args: paths }) {
    const [path] = paths
    const orchestrator = flags.as
    if (orchestrator !== "drydock" && orchestrator !== "swarm") throw new CliError("--as must be drydock or swarm", 125)
    if (path !== undefined && flags.stack !== "") throw new CliError("pass either FILE or --stack", 125)
    const like = flags.like === "" ? undefined : await snapshotOf(cli, flags.like)
    if (like && !changed.has("as") && orchestratorOf(like) === "swarm")
      cli.err(
        "Note: this swarm runs Docker Swarm, but its copy behaves like Drydock. To simulate Docker's, pass --as swarm\n",
      )
    const copied = like?.nodes.filter(({ role }) => role === "manager").length
    const managers = copied ?? flags.managers ?? 3
    if (managers > 7) throw new CliError("--managers must be at most 7", 125)
    if (managers === 0 && path !== undefined) throw new CliError("a file requires at least one manager", 125)
    const file =
      path === undefined
        ? undefined
        : await (await import("./own-file.ts")).openOwnFile(cli, {
            paths,
            // `npm start -- FILE` adds --demo, and runs in the clone.
            cwd: (flags.demo && cli.env.INIT_CWD) || cli.cwd,
            name: changed.has("name") ? flags.name : undefined,
            stackOption: orchestrator === "swarm" ? "--as swarm" : like && "--like",
          })
    const guessed = file && !like ? guessedNodes(file.specs) : undefined
    const workers = like
      ? like.nodes.length - managers
      : (flags.workers ?? (guessed ? worldOf(guessed.nodes).workers : 3))
    if (workers > 1000) throw new CliError("--workers must be at most 1000", 125)
    if (managers + workers === 0) throw new CliError("at least one machine is required", 125)
    if (managers === 0 && (flags.demo || flags.stack !== "")) {
      throw new CliError("--stack requires at least one manager", 125)
    }
    const speed = flags.speed ?? 1
    if (!(speed > 0 && speed <= 1000)) throw new CliError("--speed must be more than 0 and at most 1000", 125)
    const port = flags.port ?? 2375
    if (port > 65_535) throw new CliError("--port must be at most 65535", 125)
    const engineVersion = flags["engine-version"]
    if (engineVersion && like) throw new CliError("--engine-version cannot be used with --like", 125)
    const versions = Object.entries({ managers, workers }).flatMap(([name, count]) =>
      engineVersion && count > 0 ? [{ name, engineVersion, labels: {} }] : [],
    )
    const setup = nodeSetup([...versions, ...flags.node], managers, workers)
    if (Result.isFailure(setup)) throw new CliError(setup.failure, 125)
    const { runSimulation } = await import("./run.ts")
    const isDemo = flags.demo && flags.stack === "" && file === undefined
    const given = { managers, workers, ...setup.success, named: flags.node.map(({ name }) => name) }
    await runSimulation(cli, {
      managers,
      workers,
      ...setup.success,
      orchestrator,
      like,
      // A copy of a swarm is never strict, because it lacks the swarm's passwords and files.
      strict: !flags.lenient && like === undefined,
      speed,
      port,
      // An explicit port must lead to this cluster, not to an older one.
      mayTakeNextPort: !changed.has("port"),
      seed: flags.seed === "" ? newSeed(cli.now()) : flags.seed,
      stack: flags.stack !== "" ? { file: flags.stack, name: flags.name } : isDemo ? demoStack : undefined,
      file,
      assumedNodes: file && guessed && nodesForFile(file.specs, guessed, given),
      record: flags.record === "" ? undefined : flags.record,
      screen: cli.isTerminal && !flags["no-screen"],
      // With fewer managers, the crash of the leader that the demo invites would lose the quorum.
      isDemo: isDemo && managers >= 3,
    })
  },
})

/** Reads the snapshot for --like. Its code is loaded only when needed. */
const snapshotOf = async (cli: Cli, name: string) =>
  (await (await import("../../rehearsal/snapshot/like.ts")).snapshotFrom(cli, name)).like

/** A new seed from the clock, short enough to be typed again. */
const newSeed = (now: number): string => (now % 36 ** 5).toString(36)
