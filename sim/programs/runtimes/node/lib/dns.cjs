const { call, systemError, withCallback } = require("internal/system")

const notFound = (syscall, hostname) =>
  systemError(`${syscall} ENOTFOUND ${hostname}`, "ENOTFOUND", { syscall, hostname })

function addressesOf(hostname, syscall) {
  const addresses = call("resolve", hostname)
  if (addresses.length === 0) throw notFound(syscall, hostname)
  return addresses
}

function lookup(hostname, options) {
  const all = addressesOf(hostname, "getaddrinfo").map((address) => ({ address, family: 4 }))
  return options?.all ? all : all[0]
}

const resolve4 = (hostname) => addressesOf(hostname, "queryA")
/** The simulation's names have addresses of IPv4, and no other records. */
const queries = { resolve4, resolve: (name, type = "A") => (type === "A" ? resolve4(name) : none(type)(name)) }
const none = (type) => (hostname) => {
  throw notFound(`query${type[0]}${type.slice(1).toLowerCase()}`, hostname)
}
for (const type of ["Srv", "Txt", "Mx", "Cname", "Ns", "Ptr", "Soa"]) queries[`resolve${type}`] = none(type)
queries.resolve6 = none("AAAA")

const common = {
  ...{ getServers: () => ["127.0.0.11"], setServers() {} },
  ...{ getDefaultResultOrder: () => "verbatim", setDefaultResultOrder() {} },
  ...{ ADDRCONFIG: 32, ALL: 16, V4MAPPED: 8, NODATA: "ENODATA", NOTFOUND: "ENOTFOUND", TIMEOUT: "ETIMEOUT" },
}

/** The module with callbacks, or with promises. */
function variant(wrap, more) {
  const methods = { ...common, ...Object.fromEntries(Object.entries(queries).map(([name, run]) => [name, wrap(run)])) }
  class Resolver {}
  Object.assign(Resolver.prototype, methods)
  return { ...methods, Resolver, ...more }
}

const promised =
  (run) =>
  async (...args) =>
    run(...args)

module.exports = variant(withCallback, {
  lookup(...args) {
    const callback = args.pop()
    withCallback(lookup)(...args, (error, found) => callback(error, found?.address ?? found, found?.family))
  },
  promises: variant(promised, { lookup: promised(lookup) }),
})
module.exports.lookup[Symbol.for("nodejs.util.promisify.custom")] = module.exports.promises.lookup
