import * as Result from "effect/Result"
import type { Answer } from "../../../core/errors.ts"
import type { Instant, Millis } from "../../../core/instant.ts"
import type { ContainerSpec } from "../../../core/model/container-spec.ts"
import { commandOf } from "../../../core/model/container-texts.ts"
import { listAt, objectAt } from "../../../nodes/api/http/json.ts"
import type { EngineMessage } from "../../../nodes/engine/event-message.ts"
import type { Host } from "../../world/host.ts"
import type { Input, InputCallbacks } from "../../world/input.ts"
import { Session, type SessionOptions } from "../session.ts"
import { identitiesIn, imageIn, withIds } from "./counterparts.ts"

/** The response to an input. */
interface Outcome {
  /** The number of events that had run when the response came. */
  readonly event: number
  /** Why the input was refused. Undefined if it was accepted. */
  readonly refusal: string | undefined
  /** The ID of the image that the input has made. */
  readonly image: string | undefined
}

/** How a program has exited by itself. */
export interface Exit {
  readonly after_ms: Millis
  readonly exitCode: number
}

/** Why a response refuses its request, or undefined if it does not. A deploy has its refusals in a successful response. */
export function refusalIn(answer: Answer<unknown>): string | undefined {
  if (Result.isFailure(answer)) return answer.failure.message
  return listAt(objectAt(answer.success), "Refusals").length > 0 ? "the release was refused" : undefined
}

const programOf = (owner: string, spec: ContainerSpec = {}): string => `${owner} ${commandOf(spec)}`

/** A session that notes, while a run is replayed in it, what a `Repetition` of that run has to know. */
export class OriginalRun extends Session {
  /** The responses to the inputs that have had one. */
  readonly outcomes = new Map<Input, Outcome>()
  /** What the IDs in the inputs stand for. */
  readonly identities = new Map<string, string>()
  /** The inputs that have one of the swarm's own keys, each with a placeholder for it, which `Session` replaces. */
  readonly withPlaceholders = new Map<Input, Input>()
  readonly #exits = new Map<string, Exit>()
  /** The containers that run, and have not been sent a signal. */
  readonly #running = new Map<string, { readonly program: string; readonly since: Instant }>()

  constructor(options: SessionOptions) {
    super(options)
    this.world.listen((host, message) => this.#noteEvent(host, message))
  }

  /** How a program has last exited by itself: that of a standalone container's ID, or of a service's name and spec. */
  exitOf(owner: string, spec?: ContainerSpec): Exit | undefined {
    return this.#exits.get(programOf(owner, spec))
  }

  override apply(input: Input, callbacks?: InputCallbacks): boolean {
    this.#noteIds(input)
    this.#noteKey(input)
    const answer = (result: Answer<unknown>): void => {
      const image = input.type === "engine" ? imageIn(result) : undefined
      if (image !== undefined) this.identities.set(image, `image ${image}`)
      this.outcomes.set(input, { event: this.moment.event, refusal: refusalIn(result), image })
      callbacks?.answer?.(result)
    }
    return super.apply(input, { ...callbacks, answer })
  }

  #noteIds(input: Input): void {
    let present: ReadonlyMap<string, string> | undefined
    const identities = (): ReadonlyMap<string, string> => {
      present ??= identitiesIn(this.world)
      return present
    }
    withIds(
      input,
      () => identities().keys(),
      (id) => {
        const identity = this.identities.get(id) ?? identities().get(id)
        if (identity !== undefined) this.identities.set(id, identity)
        return id
      },
    )
  }

  #noteKey(input: Input): void {
    const { UnlockKey, JoinTokens } = this.swarm ?? {}
    if (input.type === "unlock" && input.key.trim() === UnlockKey)
      this.withPlaceholders.set(input, { ...input, key: "SWMKEY" })
    if (input.type !== "join") return
    const role = Object.entries(JoinTokens ?? {}).find(([, token]) => token === input.request.token.trim())?.[0]
    if (role === undefined) return
    this.withPlaceholders.set(input, { ...input, request: { ...input.request, token: `SWMTKN-${role.toLowerCase()}` } })
  }

  #noteEvent(host: Host, { Type, Action, Actor: { ID, Attributes } }: EngineMessage): void {
    if (Type !== "container") return
    const { now } = this.world
    const service = Attributes["com.docker.swarm.service.name"]
    const run = this.#running.get(ID)
    if (Action === "kill" || Action === "die") this.#running.delete(ID)
    if (Action === "start") {
      const spec = host.engine.container(ID)?.Request.spec.ContainerSpec
      this.#running.set(ID, { program: service === undefined ? programOf(ID) : programOf(service, spec), since: now })
    }
    const exitCode = Number(Attributes.exitCode)
    // A task that has failed may have lacked something that came later, so only its success says that it ends.
    if (Action === "die" && run && (service === undefined || exitCode === 0))
      this.#exits.set(run.program, { after_ms: Math.round(now - run.since), exitCode })
  }
}
