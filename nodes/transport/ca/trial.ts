// Tries a new root before a rotation begins. A root that TLS rejects would cut the managers off from each other, and
// without a quorum nobody could take it back.

import { X509Certificate } from "node:crypto"
import { duplexPair } from "node:stream"
import { connect, createServer } from "node:tls"
import * as Effect from "effect/Effect"
import { hours, type Instant, toRfc3339 } from "../../../core/instant.ts"
import type { Credentials } from "../credentials.ts"
import { type IssueOptions, issue } from "./issue.ts"
import { type RootCA, splitCertificates } from "./root-ca.ts"
import { trustBundle } from "./rotation.ts"
import { secureContextOf } from "./trust-anchors.ts"
import { CertificateError, createRequest } from "./x509.ts"

/** How long a new root must still be valid: a year, as in swarmkit. */
const validity_ms_min = hours(24 * 365)

/** Docker's error for a root that is not valid now, or not for another year. */
export function datesError(CACert: string, now: Instant): string | undefined {
  const { validFrom, validTo } = new X509Certificate(CACert)
  const [from, to] = [Date.parse(validFrom), Date.parse(validTo)]
  if (now >= from && now <= to) return to < now + validity_ms_min ? "CA certificate expires too soon" : undefined

  const shown = (at: Instant): string => toRfc3339(at).replace(/\.\d+/, "")
  const bound = now < from ? `before ${shown(from)}` : `after ${shown(to)}`
  return `error while validating Root CA Certificate: x509: certificate has expired or is not yet valid: current time ${shown(now)} is ${bound}`
}

/**
 * Issues a manager's certificate as the rotation would, and connects with it as nodes do in each stage of the rotation.
 * `present` are the credentials that this manager has now.
 */
export const tryRotation: (
  root: RootCA,
  manager: Omit<IssueOptions, "root" | "csr">,
  present: Credentials | undefined,
) => Effect.Effect<void, CertificateError> = Effect.fnUntraced(function* (root, manager, present) {
  const { csr, key } = yield* createRequest
  const chain = yield* issue({ ...manager, root, csr })
  const check = Effect.fnUntraced(function* (credentials: Credentials, problem: string) {
    const error = yield* handshakeError(credentials, manager.nodeId)
    if (error !== undefined) yield* new CertificateError({ message: `${problem}: ${error}` })
  })

  const trust = root.RootRotation?.CACert ?? root.CACert
  const rejected = "TLS rejects the certificates of the new CA"
  for (const certificate of [splitCertificates(chain)[0] ?? chain, chain])
    yield* check({ certificate, key, trust }, rejected)
  yield* check({ certificate: chain, key, trust: trustBundle(root) }, rejected)

  // A swarm whose present root does not work has nothing to lose, and must be able to leave that root.
  if (present === undefined || (yield* handshakeError(present, manager.nodeId)) !== undefined) return
  yield* check(
    { certificate: chain, key, trust: root.CACert },
    "nodes that trust the present CA would reject the new one",
  )
  yield* check({ ...present, trust: trustBundle(root) }, "nodes that trust the new CA would reject the present one")
})

/** Why two nodes with these credentials cannot complete a mutual TLS handshake, if they cannot. It runs in memory. */
const handshakeError = (credentials: Credentials, servername: string): Effect.Effect<string | undefined> =>
  Effect.callback((resume) => {
    const [near, far] = duplexPair()
    const end = (error?: unknown): void => {
      resume(Effect.succeed(error === undefined ? undefined : error instanceof Error ? error.message : String(error)))
      near.destroy()
      far.destroy()
    }

    try {
      const context = secureContextOf(credentials)
      const server = createServer({ ...context, requestCert: true, rejectUnauthorized: false }, (socket) => {
        socket.on("error", end)
        if (socket.authorized) socket.end("ok")
        else end(socket.authorizationError)
      })
      server.on("tlsClientError", end).emit("connection", far)
      connect({ ...context, socket: near, servername })
        .on("error", end)
        .on("data", () => end())
    } catch (error) {
      // OpenSSL refuses weak keys and signatures already when it loads them.
      end(error)
    }
  })
