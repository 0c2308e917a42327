import * as Result from "effect/Result"
import { CliError } from "../../client/errors.ts"
import type { ChaosIo } from "../../sim/chaos/runner.ts"
import { bool, commaList, float, uint } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { command as define, noArgs } from "../command.ts"
import { drawn } from "../written.ts"
import { progressLine, reportLines } from "./report.ts"

export const command = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    seeds: uint("Number of seeds to run (default 300, 1 with --seed, no limit with --minutes)"),
    seed: uint("First seed (default 1, or a new one with --minutes)"),
    minutes: float("Run seeds for this number of minutes"),
    steps: commaList("Only run these steps of the seed, as printed by a failure"),
    clients: commaList("Only run these clients of the seed, as printed by a failure"),
    cluster: bool("Test whole clusters instead of Raft groups"),
    log: bool("Print all events, even without a failure"),
  },
  examples: [
    ["drydock chaos --seeds 1000", "Test 1000 Raft groups; the first failure is minimized and explained"],
    ["drydock chaos --cluster --seeds 500", "Test 500 clusters with deployments, updates, drains and crashes"],
    ["drydock chaos --cluster --minutes 60", "Test new clusters for an hour, on all cores"],
    ["drydock chaos --seed 42 --log", "Print all events of one run"],
  ],
  async run(cli, { flags, changed }) {
    // These are the same arguments as `npm run chaos` takes.
    const { parseArguments } = await import("../../sim/chaos/arguments.ts")
    const { publicSuites } = await import("../../sim/chaos/runner.ts")
    const { seedsOnThreads } = await import("../../sim/chaos/seed-threads.ts")
    const words = [...changed].flatMap((name) =>
      name in { log: 0, cluster: 0 } ? [] : `--${name}=${textOf(flags, name)}`,
    )
    const options = Result.getOrThrowWith(
      parseArguments(flags.log ? [...words, "--log"] : words),
      (error) => new CliError(error, 125),
    )
    const suite = flags.cluster ? "cluster" : "raft"
    const io = { ...ioOf(cli), command: flags.cluster ? "drydock chaos --cluster" : "drydock chaos" }
    if (!(await publicSuites[suite].run(options, io, seedsOnThreads(suite, options)))) throw new CliError("")
  },
})

function ioOf(cli: Cli): ChaosIo {
  function overwrite(text: string): void {
    if (cli.isTerminal) cli.out(drawn("\r\x1b[K"))
    cli.out(text)
  }

  const print = (line: string): void => overwrite(`${line}\n`)
  const display: ChaosIo["display"] = {
    progress: (progress) => overwrite(progressLine(progress, cli.columns)),
    passed: (account, progress) => print(reportLines(account, progress, cli.columns).join("\n")),
  }
  return { print, report: (line) => cli.err(`${line}\n`), now_ms: () => cli.now(), ...(cli.isTerminal && { display }) }
}

const textOf = (flags: Readonly<Record<string, unknown>>, name: string): string => String(flags[name])
