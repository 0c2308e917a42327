import * as Result from "effect/Result"
import { objectAt } from "../../../nodes/api/http/json.ts"
import type { Input, InputCallbacks } from "../../cluster/input.ts"
import { digestOf } from "../digest.ts"
import { LiveSession, SessionLog } from "../live-session.ts"
import { Replay, Sequel } from "../replay.ts"
import type { Run } from "../run.ts"
import { Diverged, type Entry, Session, type SessionOptions } from "../session.ts"
import { Cleaner, type OwnSecret } from "./cleaner.ts"

/** What an input had of the swarm itself, and what it made. */
interface Fact {
  readonly own?: OwnSecret | undefined
  /** Of the image that it made. */
  readonly image?: string | undefined
}

/**
 * The run as others may have it. What is taken out may have mattered, so the cleaned inputs are done to a new session: what comes of them is the run
 * that is given away, and whoever repeats it gets the same.
 */
export function sharedRun(run: Run): Run {
  const { entries, acts, end, from } = run
  const cleaner = new Cleaner(entries.map(({ input }) => input))
  const options = cleaner.options(run.options)
  const sharedActs = acts && { acts: acts.map(({ at, line }) => ({ at, line: cleaner.texts.clean(line) })) }
  const cleaned = entries.map((entry) => ({ ...entry, input: cleaner.input(entry.input) }))
  const isSame = (entry: Entry, at: number) => JSON.stringify(entry.input) === JSON.stringify(cleaned[at]?.input)
  if (JSON.stringify(options) === JSON.stringify(run.options) && entries.every(isSame)) return { ...run, ...sharedActs }
  const facts = factsOf(run)
  // What goes another way here already cannot be told from what comes of cleaning.
  if (facts === undefined) return { ...run, options, entries: cleaned, ...sharedActs }
  const session = new CleanSession(options, cleaner, facts)
  const last = end ?? entries.at(-1)
  if (last) new Sequel(session, entries).runUntil(last.at)
  return {
    options,
    entries: session.log.entries,
    end: { ...session.moment, digest: digestOf(session.cluster) },
    ...(from !== undefined && { from }),
    ...sharedActs,
  }
}

/** Cleans each input when it comes: images that are made of other files have other names from then on. */
class CleanSession extends LiveSession {
  readonly #cleaner: Cleaner
  readonly #facts: ReadonlyMap<Input, Fact>

  constructor(options: SessionOptions, cleaner: Cleaner, facts: ReadonlyMap<Input, Fact>) {
    super({ ...options, log: new SessionLog(Number.POSITIVE_INFINITY) })
    this.#cleaner = cleaner
    this.#facts = facts
  }

  override apply(given: Input, callbacks?: InputCallbacks): boolean {
    const { own, image } = this.#facts.get(given) ?? {}
    const input = this.#cleaner.input(given, own)
    return super.apply(
      input,
      onImage(input, callbacks, (made) => {
        if (image !== undefined) this.#cleaner.texts.rename(hexOf(image), hexOf(made))
      }),
    )
  }
}

/** Repeats the run as it was. Undefined: it goes another way here. */
function factsOf({ options, entries, end }: Run): ReadonlyMap<Input, Fact> | undefined {
  const facts = new Map<Input, Fact>()
  const session = new (class extends Session {
    override apply(input: Input, callbacks?: InputCallbacks): boolean {
      const own = ownSecretOf(this, input)
      facts.set(input, { own })
      return super.apply(
        input,
        onImage(input, callbacks, (image) => facts.set(input, { own, image })),
      )
    }
  })(options)
  const last = end ?? entries.at(-1)
  try {
    if (last) new Replay(session, entries).advance(last)
  } catch (error) {
    if (error instanceof Diverged) return undefined
    throw error
  }
  return end === undefined || end.digest === digestOf(session.cluster) ? facts : undefined
}

function ownSecretOf({ swarm }: Session, input: Input): OwnSecret | undefined {
  if (input.type === "unlock" && input.key === swarm?.UnlockKey) return "SWMKEY"
  if (input.type !== "join") return undefined
  if (input.request.token === swarm?.JoinTokens?.Manager) return "SWMTKN-manager"
  return input.request.token === swarm?.JoinTokens?.Worker ? "SWMTKN-worker" : undefined
}

/** The callbacks of an input, and one more that hears which image it makes. */
const onImage = (input: Input, callbacks: InputCallbacks | undefined, made: (id: string) => void): InputCallbacks => ({
  ...callbacks,
  answer: (answer) => {
    const { id } = objectAt(Result.getOrUndefined(answer))
    if (input.type === "engine" && typeof id === "string") made(id)
    callbacks?.answer?.(answer)
  },
})

const hexOf = (id: string): string => id.replace(/^sha256:/, "")
