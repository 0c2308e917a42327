const { call, systemError, withCallback } = require("internal/system")

function resolve4(hostname) {
  const addresses = call("resolve", hostname)
  if (addresses.length === 0)
    throw systemError(`getaddrinfo ENOTFOUND ${hostname}`, "ENOTFOUND", { syscall: "getaddrinfo", hostname })
  return addresses
}

function lookup(hostname, options) {
  const all = resolve4(hostname).map((address) => ({ address, family: 4 }))
  return options?.all ? all : all[0]
}

module.exports = {
  lookup(...args) {
    const callback = args.pop()
    withCallback(lookup)(...args, (error, found) => callback(error, found?.address ?? found, found?.family))
  },
  resolve: withCallback(resolve4),
  resolve4: withCallback(resolve4),
  getServers: () => ["127.0.0.11"],
  setDefaultResultOrder() {},
  promises: {
    lookup: async (...args) => lookup(...args),
    resolve: async (name) => resolve4(name),
    resolve4: async (name) => resolve4(name),
  },
}
