import { request } from "node:https"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import { jsonOr } from "../../../core/unexpected.ts"
import { trustAnchors } from "../ca/trust-anchors.ts"
import { wireLimits } from "../limits.ts"

export interface Exchange {
  /** "ip:port" of a manager. */
  readonly address: string
  readonly method: "GET" | "POST"
  readonly path: string
  readonly body?: unknown
  /**
   * The trusted roots and the expected server name. If this is absent, any server is accepted, and the response must be
   * verified.
   */
  readonly trust?: { readonly roots: string; readonly name: string }
  /** The client certificate. */
  readonly own?: { readonly certificate: string; readonly key: string }
}

/** A response with its JSON body. */
export interface HttpResponse {
  readonly status: number
  readonly body: unknown
}

/** The timeout of a whole request, which is longer than a manager's own timeouts. */
const timeout_ms = wireLimits.handshake_ms + wireLimits.admission_ms + wireLimits.request_ms
/** The largest response. It has certificates, roots and a list of managers. */
const answer_bytes = 256 * 1024

const unreachable = (message: string) => new JoinError({ reason: "unreachable", message })

/** Sends one request to a manager, on a new connection. */
export const exchange = ({
  address,
  method,
  path,
  body,
  trust,
  own,
}: Exchange): Effect.Effect<HttpResponse, JoinError> =>
  Effect.callback((resume, signal) => {
    const failed = (error: Error) => resume(Effect.fail(unreachable(`${address}: ${error.message}`)))
    const asked = request(
      `https://${address}${path}`,
      {
        method,
        agent: false,
        minVersion: "TLSv1.2",
        rejectUnauthorized: trust !== undefined,
        ...(trust ? { ca: trustAnchors(trust.roots), servername: trust.name } : {}),
        ...(own ? { cert: own.certificate, key: own.key } : {}),
        headers: body === undefined ? {} : { "content-type": "application/json" },
        signal,
      },
      (response) => {
        const chunks: Buffer[] = []
        let bytes = 0
        response.on("error", failed)
        response.on("data", (chunk: Buffer) => {
          bytes += chunk.length
          if (bytes > answer_bytes) response.destroy(new Error("the answer is too large"))
          else chunks.push(chunk)
        })
        response.on("end", () => {
          const parsed = jsonOr(Buffer.concat(chunks).toString())
          if (parsed === undefined) failed(new Error("it is not a swarm manager"))
          else resume(Effect.succeed({ status: response.statusCode ?? 0, body: parsed }))
        })
      },
    )

    asked.on("socket", (socket) => {
      const limit = (what: string, ms: number) => setTimeout(() => socket.destroy(new Error(`${what} timed out`)), ms)
      // Not AbortSignal.timeout(): inside AbortSignal.any(), Node 20 may collect it as garbage before it fires.
      const whole = limit("the request", timeout_ms)
      socket.once("close", () => clearTimeout(whole))

      let timer = limit("the connection", wireLimits.dial_ms)
      const done = () => clearTimeout(timer)
      // The handshake has its own, longer timeout, because the kernel accepts a connection however busy the manager is.
      socket.once("connect", () => {
        done()
        timer = limit("the TLS handshake", wireLimits.handshake_ms)
      })
      socket.once("secureConnect", done)
      socket.once("close", done)
    })
    asked.on("error", failed)
    asked.end(body === undefined ? undefined : JSON.stringify(body))
  })

/**
 * Reason why a node has no certificate.
 * - token: the join token is invalid.
 * - fingerprint: the manager has another root certificate than the token says.
 * - refused: by the cluster; `status` is the HTTP status.
 * - unreachable: no manager of this cluster gave a usable response. That includes server errors (5xx).
 */
export class JoinError extends Data.TaggedError("JoinError")<{
  readonly reason: "token" | "fingerprint" | "refused" | "unreachable"
  readonly message: string
  readonly status?: number
}> {}

/** Tries one manager after the other, as long as they are unreachable. */
export const firstReachable = <A>(
  addresses: ReadonlyArray<string>,
  ask: (address: string) => Effect.Effect<A, JoinError>,
): Effect.Effect<A, JoinError> => {
  const nobody = new JoinError({ reason: "unreachable", message: "no manager to ask" })
  return addresses.reduce(
    (before: Effect.Effect<A, JoinError>, address) =>
      before.pipe(
        Effect.catchIf(
          ({ reason }) => reason === "unreachable",
          () => ask(address),
        ),
      ),
    Effect.fail(nobody),
  )
}
