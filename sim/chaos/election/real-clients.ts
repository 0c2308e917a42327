// Guards the clients of the simulated stores before their queues. A client that is connecting or busy queues a node's
// command, and writes it later from a callback of its own, where no socket can tell that write from those of the test.
import { createRequire } from "node:module"
import { type Call, currentNode, type NodeProcess, wrapInNodes } from "./process.ts"
import { isOwnedByNode, noteOwner, ownerOf, refuseUse } from "./real-sockets.ts"
import { noteConnectionUse } from "./sharing.ts"

interface ClientClass {
  readonly name: string
  /** Matches the file that exports the client's class. */
  readonly file: RegExp
  /** The methods that connect or queue. A version need not have all of them. */
  readonly methods: ReadonlyArray<string>
}

const classes: ReadonlyArray<ClientClass> = [
  {
    name: "an ioredis client",
    file: /ioredis[\\/]built[\\/](Redis|cluster[\\/]index)\.js$/,
    methods: ["connect", "sendCommand"],
  },
  {
    name: "a node-redis client",
    file: /@redis[\\/]client[\\/]dist[\\/]lib[\\/]client[\\/](socket|commands-queue)\.js$/,
    methods: ["connect", "cork", "quit", "addCommand", "addBatch", "subscribe", "unsubscribe", "monitor", "reset"],
  },
  { name: "a pg client", file: /[\\/]pg[\\/]lib[\\/]client\.js$/, methods: ["connect", "query"] },
]

const guarded = new WeakSet<object>()

function refuseCall(node: NodeProcess, what: string): Promise<never> {
  refuseUse(node, what)
  // After a rejection, the node might retry in a loop that lets no time pass.
  return new Promise(() => {})
}

function callIfOwned({ node, original }: Call, client: unknown, name: string): unknown {
  if (!isOwnedByNode(client)) return refuseCall(node, `${name} that no node created`)
  noteConnectionUse(node, ownerOf(client))
  return original()
}

function guardClass(exported: { default?: unknown }, { name, methods }: ClientClass): void {
  const Client = exported.default ?? exported
  if (typeof Client !== "function" || guarded.has(Client.prototype)) return
  guarded.add(Client.prototype)

  for (const method of methods.filter((method) => method in Client.prototype)) {
    wrapInNodes(Client.prototype, method, (call) => callIfOwned(call, call.self, name))
  }

  // Emitters get their owner in their own constructor, but the queue of node-redis is no emitter.
  if ("emit" in Client.prototype) return
  exported.default = new Proxy(Client, {
    construct(...args) {
      const instance = Reflect.construct(...args)
      const node = currentNode()
      if (node) noteOwner(instance, node)
      return instance
    },
  })
}

type PoolCallback = (error: unknown, client: unknown, release: () => void) => void

/**
 * Guards a pg pool. Nodes may share a pool of the test as long as they open all its connections, which then reach the
 * simulated store.
 */
function guardPool(Pool: { prototype?: { connect(callback: PoolCallback): unknown } }): void {
  const { prototype } = Pool
  if (prototype === undefined || guarded.has(prototype)) return
  guarded.add(prototype)

  const what = "a pg pool with a connection that no node opened"
  const { connect } = prototype
  // The pool's `query` calls this too.
  wrapInNodes(prototype, "connect", ({ node, self, original }, callback?: PoolCallback) => {
    if (!Object(self)._clients.every(isOwnedByNode)) return refuseCall(node, what)
    if (callback === undefined) return original()

    // A full pool calls back later, perhaps outside the node, and with a connection that was opened there.
    return connect.call(self, (error, client, release) => {
      if (client === undefined || isOwnedByNode(client)) return callback(error, client, release)
      refuseUse(node, what)
      release()
    })
  })
}

/** Guards the queue that ioredis has before `sendCommand` with `enableAutoPipelining`. */
function guardAutoPipelining(exported: object): void {
  if (!("executeWithAutoPipelining" in exported) || guarded.has(exported)) return
  guarded.add(exported)
  wrapInNodes(exported, "executeWithAutoPipelining", (call, client) => callIfOwned(call, client, "an ioredis client"))
}

/** Guards the clients that have been loaded so far. All of them are CommonJS modules. */
export function guardRealClients(): void {
  const { cache } = createRequire(import.meta.url)
  for (const path of Object.keys(cache)) {
    const known = classes.find(({ file }) => file.test(path))
    if (known) guardClass(Object(cache[path]?.exports), known)
    if (/[\\/]pg-pool[\\/]index\.js$/.test(path)) guardPool(Object(cache[path]?.exports))
    if (/ioredis[\\/]built[\\/]autoPipelining\.js$/.test(path)) guardAutoPipelining(Object(cache[path]?.exports))
  }
}
