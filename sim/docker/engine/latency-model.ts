import type { Millis } from "../../../core/instant.ts"
import type { Random } from "../../../core/random.ts"
import type { EngineCommand } from "../../../nodes/engine/engine.ts"
import type { ImageRequestHandler } from "./images/image-request-handler.ts"
import { defaultLatencies, drawSpan, type Latencies } from "./latencies.ts"

/**
 * The commands that take a drawn time. A `hook` takes as long as its program instead. `fence`, `activity`, `import`
 * and the commands that pause or stop another command take no time.
 */
export type LaterCommand = Exclude<
  EngineCommand,
  { readonly op: "logs-pause" | "logs-stop" | "pull-stop" | "hook" | "fence" | "activity" | "import" }
>

/** Draws the duration of each operation from the engine's latencies. A slow engine has a factor above 1. */
export class LatencyModel {
  readonly #random: Random
  readonly #latencies: Latencies
  /** The factor for all durations. 1 is the normal speed. */
  factor = 1

  constructor(random: Random, latencies?: Partial<Latencies>) {
    this.#random = random
    this.#latencies = { ...defaultLatencies, ...latencies }
  }

  /** The time from the acceptance of a command to its result. */
  of(command: LaterCommand, images: ImageRequestHandler): Millis {
    if (command.op !== "pull") return this.draw(latencyOf(command.op))
    return this.draw(images.needsDownload(command.image) ? "pull" : "pullCached")
  }

  draw(what: keyof Latencies): Millis {
    return Math.round(drawSpan(this.#random, this.#latencies[what]) * this.factor)
  }
}

/** The latency that applies to an operation. */
const latencyOf = (op: Exclude<LaterCommand["op"], "pull">): keyof Latencies =>
  op === "stop" || op === "logs" || op === "unpack" || op === "retime" || op === "health" ? "list" : op
