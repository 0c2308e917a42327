import { randomBytes } from "node:crypto"
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import { identityOf } from "../ca/identity.ts"
import { CertificateError } from "../ca/x509.ts"
import type { LinkOptions, LinkTiming } from "../connection/link.ts"
import type { Credentials, Identity } from "../credentials.ts"
import type { Connection } from "./dialer.ts"
import { LinkTable } from "./link-table.ts"
import type { IsManager, Links, LinksHandlers, RemovedPeer } from "./links.ts"
import { webSocketDialer } from "./web-socket-dialer.ts"

export interface LiveLinksOptions {
  readonly credentials: Credentials
  readonly handlers: LinksHandlers
  readonly removed: RemovedPeer
  readonly isManager?: IsManager
  readonly timing?: LinkTiming
  readonly read?: LinkOptions["read"]
}

/** Links over WebSockets with mutual TLS. */
export interface LiveLinks extends Links {
  /** Identifies this process to its peers. */
  readonly instanceId: string
  /** Accepts a connection from this node's server. */
  accept(connection: Connection): void
  /** Replaces the certificate and the trusted roots, and reconnects all links. */
  use(credentials: Credentials): Effect.Effect<void, CertificateError>
  /** Disconnects nodes that were removed from the cluster. */
  cutRemoved(): void
}

/** Creates links that last until the scope ends. */
export const makeLinks: (options: LiveLinksOptions) => Effect.Effect<LiveLinks, CertificateError, Scope.Scope> =
  Effect.fnUntraced(function* ({ credentials: first, ...options }) {
    let credentials = first
    let self: Identity = yield* ownIdentity(first)
    const instanceId = randomBytes(8).toString("hex")
    const dialer = webSocketDialer(() => credentials, instanceId)
    const table = new LinkTable({ ...options, self: () => self, dialer })
    yield* Effect.addFinalizer(() => Effect.sync(() => table.close()))
    const use = Effect.fnUntraced(function* (fresh: Credentials) {
      self = yield* ownIdentity(fresh)
      credentials = fresh
      table.reconnectAll()
    })
    return {
      instanceId,
      use,
      send: (to, envelope) => table.send(to, envelope),
      setAddress: (id, address) => table.setAddress(id, address),
      standBy: (ids) => table.standBy(ids),
      forget: (id) => table.forget(id),
      disconnect: (id, reason) => table.disconnect(id, reason),
      cutRemoved: () => table.disconnectRemoved(),
      peers: () => table.peers(),
      openStream: (to, header) => table.openStream(to, header),
      metrics: () => table.metrics(),
      accept: (connection) => table.accept(connection),
    } satisfies LiveLinks
  })

function ownIdentity({ certificate }: Credentials): Effect.Effect<Identity, CertificateError> {
  const identity = identityOf(certificate)
  return identity ? Effect.succeed(identity) : Effect.fail(new CertificateError({ message: "no node's certificate" }))
}
