import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Schedule from "effect/Schedule"
import type * as Scope from "effect/Scope"
import { type ApiRequest, open, send, type UnixAddress } from "../client/client.ts"
import { type EngineError, engineError } from "./error.ts"

/** How long `call` retries an engine that cannot be reached. A request that hangs has no timeout here. */
const timeout = "30 seconds"
const pauses = Schedule.exponential("50 millis", 1.5).pipe(
  Schedule.modifyDelay(({ duration }) => Effect.succeed(Duration.min(duration, Duration.seconds(1)))),
  Schedule.upTo({ duration: timeout }),
)

/** The Engine API as effects. The type of a response is not checked, but taken from the caller. */
export class DockerClient {
  readonly #address: UnixAddress
  #answers = 0

  constructor(address: UnixAddress) {
    this.#address = address
  }

  /** Counts the engine's responses and the parts of its streams. While this grows, the engine is working. */
  get answers(): number {
    return this.#answers
  }

  /**
   * Sends a request, and repeats it for up to 30 s while the engine cannot be reached. Use it only for what may be done
   * twice.
   */
  call<A = unknown>(request: ApiRequest): Effect.Effect<A, EngineError> {
    return this.callOnce<A>(request).pipe(Effect.retry({ while: (error) => error.isUnreachable, schedule: pauses }))
  }

  callOnce<A = unknown>(request: ApiRequest): Effect.Effect<A, EngineError> {
    return Effect.tryPromise({
      try: async (signal) => {
        const { body } = await send(this.#address, { ...request, signal })
        this.#answers++
        return body as A
      },
      catch: engineError,
    })
  }

  /**
   * The engine's state in its own swarm, as its ping reports it since Docker 23. Unlike /info, this makes the engine start
   * no programs.
   */
  get swarmState(): Effect.Effect<string | undefined, EngineError> {
    return Effect.tryPromise({
      try: async (signal) => (await send(this.#address, { path: "/_ping", signal })).headers.swarm?.toString(),
      catch: engineError,
    })
  }

  /** Whether a path in a container is a symbolic link. */
  isLink(containerId: string, path: string): Effect.Effect<boolean, EngineError> {
    const request = { method: "HEAD", path: `/containers/${containerId}/archive`, query: { path } } as const
    return Effect.tryPromise({
      try: async (signal) => {
        const { headers } = await send(this.#address, { ...request, signal })
        const stat = Buffer.from(String(headers["x-docker-container-path-stat"]), "base64").toString()
        return Boolean(JSON.parse(stat).linkTarget)
      },
      catch: engineError,
    })
  }

  /**
   * Opens a response's body until the scope closes. Each run of the returned effect reads the next chunk, or undefined
   * at the end.
   */
  reader(request: ApiRequest): Effect.Effect<Effect.Effect<Buffer | undefined, EngineError>, EngineError, Scope.Scope> {
    return Effect.gen({ self: this }, function* () {
      const signal = yield* Effect.abortSignal
      const body = yield* Effect.tryPromise({
        try: () => open(this.#address, { ...request, signal }),
        catch: engineError,
      })
      const parts: AsyncIterator<Buffer, undefined> = body[Symbol.asyncIterator]()
      return Effect.tryPromise({ try: async () => (await parts.next()).value, catch: engineError })
    })
  }

  /**
   * Passes on the parts of a body as they arrive, until it ends. `begun` is called when the engine has accepted the
   * request.
   */
  stream(request: ApiRequest, part: (chunk: Buffer) => void, begun?: () => void): Effect.Effect<void, EngineError> {
    return Effect.tryPromise({
      try: async (signal) => {
        const body = await open(this.#address, { ...request, signal })
        begun?.()
        for await (const chunk of body) {
          this.#answers++
          part(chunk)
        }
      },
      catch: engineError,
    })
  }

  /** Like `stream`, for a body of lines, such as events. Empty lines are left out. */
  lines(request: ApiRequest, line: (line: string) => void, begun?: () => void): Effect.Effect<void, EngineError> {
    return Effect.suspend(() => {
      const decoder = new TextDecoder()
      let rest = ""
      const part = (chunk: Buffer): void => {
        const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n")
        // The engine sends no line that is this long, so an endless one is cut.
        rest = (lines.pop() ?? "").slice(-lineLength_max)
        for (const one of lines) if (one.trim() !== "") line(one)
      }
      const end = Effect.try({ try: () => part(Buffer.from("\n")), catch: engineError })
      return Effect.andThen(this.stream(request, part, begun), end)
    })
  }
}

const lineLength_max = 100_000
