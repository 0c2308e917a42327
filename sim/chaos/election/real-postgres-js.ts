// postgres.js queues commands like the clients in real-clients.ts. But it is an ES module whose clients are closures, so
// there is no class to look up. Its queries are promises, which V8 shows to a hook, and each leads back to its client.
import { promiseHooks } from "node:v8"
import { currentNode, wrapInNodes } from "./process.ts"
import { isOwnedByNode, noteOwner, ownerOf, refuseUse } from "./real-sockets.ts"
import { noteConnectionUse } from "./sharing.ts"

interface Query {
  /** In version 3 of postgres.js, each client has its own `canceller`. */
  readonly canceller?: object | null
  /** In version 4, each client has its own `options`. */
  readonly handler?: { readonly options?: object }
}

/**
 * An object that identifies a query's client, also in its transactions. The queries of a connection's handshake have
 * none.
 */
const clientOf = ({ canceller, handler }: Query): object | undefined => canceller ?? handler?.options

const seen = new WeakSet<object>()

function guardQueryClass(promise: Promise<unknown>): void {
  const prototype: object = Object.getPrototypeOf(promise)
  if (prototype === Promise.prototype || seen.has(prototype)) return
  seen.add(prototype)
  if (!["handle", "execute", "cursor", "describe"].every((method) => Object.hasOwn(prototype, method))) return

  // Every way to run a query calls this. A refused one never settles.
  wrapInNodes(prototype, "handle", ({ node, self, original }) => {
    const client = clientOf(self as Query)
    noteConnectionUse(node, ownerOf(client))
    if (client === undefined || isOwnedByNode(client)) return original()
    return void refuseUse(node, "a postgres.js client that no node created")
  })
}

/**
 * The property that is assigned to a client, which is a function, when it is created. Its transactions do not get it.
 */
const clientProperty = "largeObject"

function noteNewClient(this: { unsafe?: (text: string) => Query }, value: unknown): void {
  Object.defineProperty(this, clientProperty, { value, configurable: true, enumerable: true, writable: true })
  const node = currentNode()
  if (node === undefined || typeof this.unsafe !== "function") return

  // A query is not sent unless it is awaited.
  const client = clientOf(this.unsafe(""))
  if (client) noteOwner(client, node)
}

/**
 * Guards the clients of postgres.js. The hook is never removed: a node's transaction may get its connection, and create
 * its first query, after the run.
 */
export function guardPostgresJs(): void {
  Object.defineProperty(Function.prototype, clientProperty, { configurable: true, set: noteNewClient })
  promiseHooks.onInit(guardQueryClass)
}
