// Modules that are not simulated. Packages load them in passing, so only their use fails.
const { Agent } = require("node:http")
const { Socket } = require("node:net")
const { nodeError, notSimulated } = require("internal/system")

function getHeapStatistics() {
  const { heapUsed } = process.memoryUsage()
  return { total_heap_size: heapUsed, used_heap_size: heapUsed, heap_size_limit: 128 * 2 ** 20 }
}

/** Clients make one while they are loaded, to get at the class of its wrapper. */
class TLSSocket extends Socket {
  _handle = { _parentWrap: new Socket() }

  connect() {
    throw notSimulated("tls.TLSSocket")
  }
  _write(_chunk, _encoding, done) {
    done(notSimulated("tls.TLSSocket"))
  }
}

/** Their functions, and what can be told of them truly. */
const modules = {
  https: ["request get createServer Server", { Agent, globalAgent: new Agent() }],
  tls: ["connect createServer createSecureContext Server checkServerIdentity", { TLSSocket, rootCertificates: [] }],
  http2: ["connect createServer createSecureServer Http2ServerRequest Http2ServerResponse", { constants: {} }],
  constants: ["", require("node:fs").constants],
  dgram: ["createSocket"],
  domain: ["create"],
  inspector: ["open Session", { url() {} }],
  repl: ["start"],
  v8: ["serialize deserialize", { getHeapStatistics, setFlagsFromString() {}, getHeapSpaceStatistics: () => [] }],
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
