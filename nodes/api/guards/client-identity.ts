import type { HttpServerRequest } from "effect/http/HttpServerRequest"
import type { Actor } from "../../../core/model/history.ts"
import { shortened } from "../../../core/shown-text.ts"

export type Client = Omit<Actor, "Via">

/** The part of Node's sockets that is read here. Requests in a web page have no socket. */
interface ClientSocket {
  readonly remoteAddress?: string | undefined
  /** TLS only: whether the client's certificate was verified. */
  readonly authorized?: boolean
  getPeerCertificate?(): { readonly subject?: { readonly CN?: string | ReadonlyArray<string> } }
}

/** Identifies the sender of a request. */
export function clientOf({ source, headers }: HttpServerRequest): Client {
  const { socket }: { readonly socket?: ClientSocket | null } = source
  const name = socket?.authorized ? socket.getPeerCertificate?.().subject?.CN : undefined
  const address = socket?.remoteAddress?.replace(/^::ffff:/, "")
  // Only "name/version" is taken from User-Agent, so that it cannot pass for the name in a certificate.
  const program = /^[\w.-]{1,40}\/[\w.+-]{1,30}/.exec(headers["user-agent"] ?? "")?.[0]
  return {
    ...(name && { Name: shortened(String(name), 64) }),
    ...(address && { Address: address }),
    ...(program && { Program: program }),
  }
}
