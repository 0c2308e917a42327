import { isIP } from "node:net"
import { connect } from "node:tls"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import type { Credentials } from "../credentials.ts"
import { exchange } from "../join/exchange.ts"
import { wireLimits } from "../limits.ts"
import { trustAnchors } from "./trust-anchors.ts"

/**
 * A request to an external CA, as cfssl's API has it. Fields that are left out are taken from the certificate request.
 */
export interface SigningRequest {
  /** The certificate request (PKCS #10, PEM). */
  readonly certificate_request: string
  readonly subject?: { readonly CN: string; readonly names: ReadonlyArray<{ readonly O: string; readonly OU: string }> }
  readonly hosts?: ReadonlyArray<string>
  /** The name of one of the CA's signing profiles. If it is absent, the CA uses its default. */
  readonly profile?: string
  readonly extensions?: ReadonlyArray<{ readonly id: string; readonly critical: boolean; readonly value: string }>
}

/** Has a certificate signed by an external CA. Rejects if none does. */
export type ExternalSigner = (request: SigningRequest) => Promise<string>

/** Response to POST /api/v1/cfssl/sign and similar paths. */
const Answer = Schema.Struct({ success: Schema.Literal(true), result: Schema.Struct({ certificate: Schema.String }) })
const isAnswer = Schema.is(Answer)

/**
 * Returns a signer that tries these external CAs in order, with cfssl's protocol. Their TLS certificates must come from
 * the swarm's root, and this manager authenticates with its own.
 */
export const externalSigner =
  (urls: ReadonlyArray<string>, { certificate, key, trust }: Credentials): ExternalSigner =>
  async (body) => {
    const refusals: Array<string> = []
    for (const url of urls) {
      const { host, hostname, port, pathname, search } = new URL(url)
      const asked = exchange({
        address: port === "" ? `${host}:443` : host,
        method: "POST",
        path: pathname + search,
        body,
        trust: { roots: trust, name: isIP(hostname) ? "" : hostname },
        own: { certificate, key },
      })
      const answer = await Effect.runPromise(Effect.match(asked, { onSuccess: ({ body }) => body, onFailure: String }))
      if (isAnswer(answer)) return answer.result.certificate
      refusals.push(`${url}: ${typeof answer === "string" ? answer : JSON.stringify(answer).slice(0, 300)}`)
    }
    throw new Error(`no external CA signed the certificate: ${refusals.join("; ")}`)
  }

/** Whether a server with a certificate of the trusted root responds at the URL. */
export const isReachable = (url: string, { certificate, key, trust }: Credentials): Effect.Effect<boolean> =>
  Effect.callback((resume) => {
    const { protocol, hostname, port } = URL.canParse(url) ? new URL(url) : { protocol: "", hostname: "", port: "" }
    if (protocol !== "https:") return resume(Effect.succeed(false))
    const host = hostname.replace(/^\[|\]$/g, "")
    const servername = isIP(host) ? "" : host
    const socket = connect({
      host,
      port: Number(port || 443),
      servername,
      ca: trustAnchors(trust),
      cert: certificate,
      key,
    })
    const end = (reachable: boolean) => {
      socket.destroy()
      resume(Effect.succeed(reachable))
    }
    socket.setTimeout(wireLimits.dial_ms, () => end(false))
    socket.once("secureConnect", () => end(true))
    socket.once("error", () => end(false))
  })
