import * as Result from "effect/Result"
import { objectAt } from "../../../nodes/api/http/json.ts"
import type { Input, InputCallbacks } from "../../world/input.ts"
import { digestOf } from "../digest.ts"
import { LiveSession, SessionLog } from "../live-session.ts"
import { Replay, Sequel } from "../replay.ts"
import type { Run } from "../run.ts"
import { Diverged, type Entry, Session, type SessionOptions } from "../session.ts"
import { Cleaner, type OwnSecret } from "./cleaner.ts"
import { differencesBetween } from "./differences.ts"
import type { StandIns } from "./stand-ins.ts"

/** Which of the swarm's own secrets an input contained, and which image it created. */
interface Fact {
  readonly own?: OwnSecret | undefined
  /** The ID of the image that the input created. */
  readonly image?: string | undefined
}

/**
 * A run without its secrets, for sharing. What is removed may have affected the run, so the cleaned inputs are applied
 * to a new session. The run of that session is shared, so repeating it gives the same result, and it lists what
 * ends differently from the original. If the original run already diverges, the cleaned inputs are shared without
 * that step.
 */
export function sharedRun(run: Run, standIns?: StandIns): Run {
  const { entries, acts, end, from } = run
  const cleaner = new Cleaner(
    entries.map(({ input }) => input),
    run.options,
    standIns,
  )
  const options = cleaner.options(run.options)
  const cleaned = entries.map((entry) => ({ ...entry, input: cleaner.input(entry.input) }))
  const sharedActs = acts && { acts: acts.map(({ at, line }) => ({ at, line: cleaner.texts.clean(line) })) }
  const isSame = (entry: Entry, at: number) => JSON.stringify(entry.input) === JSON.stringify(cleaned[at]?.input)
  if (JSON.stringify(options) === JSON.stringify(run.options) && entries.every(isSame)) return { ...run, ...sharedActs }
  const original = repeated(run)
  // If even the original run diverges here, the effects of cleaning cannot be told apart from that divergence.
  if (original === undefined) return { ...run, options, entries: cleaned, ...sharedActs }
  const session = new CleanSession(options, cleaner, original.facts)
  const last = end ?? entries.at(-1)
  if (last) new Sequel(session, entries).runUntil(last.at)
  const sharedEnd = { ...session.moment, digest: digestOf(session.cluster) }
  const differences = differencesBetween(original.session.world, session.world, cleaner.texts)
  return {
    options,
    entries: session.log.entries,
    end: sharedEnd,
    ...(differences.length > 0 && { differences }),
    ...(from !== undefined && { from }),
    ...sharedActs,
  }
}

/**
 * A session that cleans each input just before it is applied, because an image built from cleaned files gets another
 * ID, which later inputs must use.
 */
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

/** Repeats the original run, and collects the facts of its inputs. Undefined if it diverges here. */
function repeated({ options, entries, end }: Run): { session: Session; facts: ReadonlyMap<Input, Fact> } | undefined {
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
  return end === undefined || end.digest === digestOf(session.cluster) ? { session, facts } : undefined
}

function ownSecretOf({ swarm }: Session, input: Input): OwnSecret | undefined {
  if (input.type === "unlock" && input.key === swarm?.UnlockKey) return "SWMKEY"
  if (input.type !== "join") return undefined
  if (input.request.token === swarm?.JoinTokens?.Manager) return "SWMTKN-manager"
  return input.request.token === swarm?.JoinTokens?.Worker ? "SWMTKN-worker" : undefined
}

/** The callbacks of an input, extended to report the ID of the image that it creates. */
const onImage = (input: Input, callbacks: InputCallbacks | undefined, made: (id: string) => void): InputCallbacks => ({
  ...callbacks,
  answer: (answer) => {
    const { id } = objectAt(Result.getOrUndefined(answer))
    if (input.type === "engine" && typeof id === "string") made(id)
    callbacks?.answer?.(answer)
  },
})

const hexOf = (id: string): string => id.replace(/^sha256:/, "")
