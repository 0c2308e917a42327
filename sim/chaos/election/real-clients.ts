// A client that is connecting or busy queues a node's command, and writes it later from a callback of its own. No socket
// can tell that write from those of the test, so the clients of the simulated stores are stopped before their queues.
import { createRequire } from "node:module"
import { currentZone } from "../../async/zone.ts"
import { type Call, NodeProcess, wrapInNodes } from "./process.ts"
import { isOwnedByNode, noteOwner, refuseUse } from "./real-sockets.ts"

interface ClientClass {
  readonly name: string
  /** Matches the file that exports it. */
  readonly file: RegExp
  /** Those that connect or queue. A version need not have all of them. */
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
  { name: "a pg pool", file: /[\\/]pg-pool[\\/]index\.js$/, methods: ["connect", "query"] },
]

const guarded = new WeakSet<object>()

function callIfOwned({ node, original }: Call, client: unknown, name: string): unknown {
  if (isOwnedByNode(client)) return original()
  refuseUse(node, `${name} that no node created`)
  // After a rejection, the node might retry in a loop that lets no time pass.
  return new Promise(() => {})
}

function guardClass(exported: { default?: unknown }, { name, methods }: ClientClass): void {
  const Client = exported.default ?? exported
  if (typeof Client !== "function" || guarded.has(Client.prototype)) return
  guarded.add(Client.prototype)

  for (const method of methods.filter((method) => method in Client.prototype)) {
    wrapInNodes(Client.prototype, method, (call) => callIfOwned(call, call.self, name))
  }

  // Emitters are noted by their own constructor, but the queue of node-redis is none.
  if ("emit" in Client.prototype) return
  exported.default = new Proxy(Client, {
    construct(...args) {
      const instance = Reflect.construct(...args)
      if (currentZone()?.clock instanceof NodeProcess) noteOwner(instance)
      return instance
    },
  })
}

/** With `enableAutoPipelining`, ioredis has another queue before `sendCommand`. */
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
    if (/ioredis[\\/]built[\\/]autoPipelining\.js$/.test(path)) guardAutoPipelining(Object(cache[path]?.exports))
  }
}
