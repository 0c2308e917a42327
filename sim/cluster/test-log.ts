import { shellWord } from "../../core/shell-word.ts"
import { drydockVersion } from "../../core/version.ts"
import { RecordingWriter } from "../session/recording.ts"
import { saveFile } from "../session/save-file.ts"
import type { Entry, SessionOptions } from "../session/session.ts"
import { describeInput, withHostNames } from "../world/describe-input.ts"
import type { Input } from "../world/input.ts"
import type { World, WorldOptions } from "../world/world.ts"
import { sinceStart } from "../world/world.ts"

/** A recording on disk. */
export interface SavedRecording {
  readonly path: string
  /** The command that opens it in the terminal, at the moment when it was saved. */
  readonly command: string
}

/** How many of the latest steps an error lists. */
const steps_max = 20

/** Everything that a test did to its cluster: for error messages, and as a recording for `drydock watch --replay`. */
export class TestLog {
  readonly #world: World
  readonly #options: SessionOptions
  readonly #entries: Array<Entry> = []
  /** Whether an input came in the middle of an event, where a replay cannot repeat it. */
  #isBroken = false

  constructor(
    world: World,
    { managers, workers, size, sizes, nodes, images, orchestrator, raftLimits, raftTiming, strict }: WorldOptions,
  ) {
    this.#world = world
    const alike = size && Object.fromEntries(world.hosts.map(({ name }) => [name, size]))
    const allSizes = alike ? { ...alike, ...sizes } : sizes
    const { seed, start } = world
    this.#options = {
      seed,
      managers,
      workers,
      start,
      sizes: allSizes,
      nodes,
      images,
      orchestrator,
      raftLimits,
      raftTiming,
      strict,
    }
  }

  add(input: Input): void {
    const { processed, now, isRunning } = this.#world.queue
    this.#isBroken ||= isRunning
    this.#entries.push({ event: processed, at: now, input })
  }

  /** The last changes and faults, each with its time. */
  steps(): ReadonlyArray<string> {
    const steps = this.#entries.flatMap(({ at, input }) => {
      const text = describeInput(input)
      return text === undefined ? [] : [`${sinceStart(this.#world, at)} ${withHostNames(this.#world, text)}`]
    })
    const left = steps.length - steps_max
    return left > 0 ? [`(${left} earlier steps)`, ...steps.slice(left)] : steps
  }

  /** Writes the recording. `path`: by default a new file in a temporary folder. */
  save(digest: string, path?: string): SavedRecording {
    if (this.#isBroken) throw new Error("the cluster was changed from inside one of its own callbacks")
    const { processed, now } = this.#world.queue
    const writer = new RecordingWriter()
    const lines = [
      writer.header(this.#options, drydockVersion),
      ...this.#entries.map((entry) => writer.entry(entry)),
      writer.checkpoint({ event: processed, at: now, digest }),
    ]
    const saved = saveFile(lines.join(""), `${digest}.jsonl`, path)
    return { path: saved, command: `npx drydock watch --replay ${shellWord(saved)} --at ${now - this.#world.start}ms` }
  }
}
