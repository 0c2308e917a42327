import * as Effect from "effect/Effect"
import type { Engine } from "../../client/engine-client.ts"
import type { Orchestrator } from "../../core/model/differences.ts"
import type { ClusterStatus } from "../../nodes/protocol/status.ts"
import type { Cli } from "../cli.ts"
import type { ReadHistory } from "../watch/app/history-reader.ts"
import { connectScreen } from "../watch/connection.ts"
import { fetchPast } from "../watch/fetch.ts"
import { startScreen } from "../watch/screen.ts"

export interface ShowOptions {
  /** Whether to show a live screen, rather than lines. */
  readonly screen: boolean
  /** DOCKER_HOST for the first manager. */
  readonly host: string
  readonly isDemo: boolean
  readonly seed: string
  readonly orchestrator: Orchestrator
  readonly managers: number
  readonly workers: number
  readonly status: () => ClusterStatus
}

const behaviours: Readonly<Record<Orchestrator, string>> = {
  drydock: "It behaves like Drydock. To simulate Docker Swarm, pass --as swarm.",
  swarm: "It behaves like Docker Swarm.",
}

/** Shows the cluster until the user quits, on a live screen or as lines. */
export const show = (cli: Cli, options: ShowOptions): Effect.Effect<void> =>
  Effect.promise(async (signal) => {
    const { screen, host, seed, managers, workers, status, isDemo } = options
    if (!screen) {
      cli.out(`drydock: a simulated cluster of ${managers} managers and ${workers} workers, seed ${seed}\n`)
      cli.out(`\n  export DOCKER_HOST=${host}\n  docker node ls\n\n`)
      cli.out(`${behaviours[options.orchestrator]}\n\n`)
    }
    const hint = screen ? [`export DOCKER_HOST=${host}`, "? help  : command  q quit"] : []
    const { stdout, stderr, stdin } = process
    const io = { stdout, stderr, stdin, isTTY: screen, env: cli.env, ...(!screen && { columns: 100 }) }
    const { managers: addresses, engine } = connectScreen({ host })
    const client = (latest: ClusterStatus): Engine => {
      addresses.observe(latest)
      return engine
    }
    const readHistory: ReadHistory = (ask) => fetchPast(client(status()), ask)
    const showing = await startScreen({ status, hint, isDemo, engine: { client, remote: false }, readHistory }, io)
    // The signal may have come before the screen was up.
    if (signal.aborted) showing.stop()
    else signal.addEventListener("abort", showing.stop)
    await showing.done
  })
