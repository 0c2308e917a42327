// Modules that are not simulated. Packages load them in passing, so only their use fails.
const { nodeError, notSimulated } = require("internal/system")

function getHeapStatistics() {
  const { heapUsed } = process.memoryUsage()
  return { total_heap_size: heapUsed, used_heap_size: heapUsed, heap_size_limit: 128 * 2 ** 20 }
}

/** Their functions, and what can be told of them truly. */
const modules = {
  worker_threads: ["Worker MessageChannel", { isMainThread: true, threadId: 0, parentPort: null }],
  https: ["request get createServer Server", { Agent: require("node:http").Agent }],
  tls: ["connect createServer createSecureContext Server TLSSocket"],
  http2: ["connect createServer createSecureServer Http2ServerRequest Http2ServerResponse", { constants: {} }],
  constants: ["", require("node:fs").constants],
  dgram: ["createSocket"],
  domain: ["create"],
  inspector: ["open Session", { url() {} }],
  punycode: ["toASCII toUnicode"],
  repl: ["start"],
  v8: ["serialize deserialize", { getHeapStatistics, getHeapSpaceStatistics: () => [] }],
}

module.exports = (name) => {
  if (!Object.hasOwn(modules, name))
    throw nodeError("ERR_UNKNOWN_BUILTIN_MODULE", `No such built-in module: node:${name}`)
  const [functions, known = {}] = modules[name]
  for (const one of functions.match(/\w+/g) ?? [])
    known[one] ??= function unavailable() {
      throw notSimulated(`${name}.${one}`)
    }
  return known
}
