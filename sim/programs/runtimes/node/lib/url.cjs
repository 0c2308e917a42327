const querystring = require("node:querystring")
const { call, nodeError } = require("internal/system")

const encode = (text) =>
  encodeURIComponent(text)
    .replace(/[!'()~]/g, (one) => `%${one.charCodeAt(0).toString(16).toUpperCase()}`)
    .replaceAll("%20", "+")
/** The URL whose query a URLSearchParams is. */
const owners = new WeakMap()

class URLSearchParams {
  #own

  constructor(init) {
    const given = typeof init === "string" ? querystring._pairs(init.replace(/^\?/, "")) : (init ?? [])
    this.#own = Array.from(given[Symbol.iterator] ? given : Object.entries(given), (pair) => pair.map(String))
  }
  get #pairs() {
    return owners.has(this) ? querystring._pairs(owners.get(this).search.slice(1)) : this.#own
  }
  set #pairs(pairs) {
    if (owners.has(this)) owners.get(this).search = String(new URLSearchParams(pairs))
    else this.#own = pairs
  }
  [Symbol.for("nodejs.util.inspect.custom")](_, options, inspect) {
    const pairs = this.#pairs.map((pair) => pair.map((text) => inspect(text, options)).join(" => "))
    return `URLSearchParams {${pairs.length > 0 ? ` ${pairs.join(", ")} ` : ""}}`
  }
  get size() {
    return this.#pairs.length
  }
  get(name) {
    return this.#pairs.find(([key]) => key === name)?.[1] ?? null
  }
  getAll(name) {
    return this.#pairs.flatMap(([key, value]) => (key === name ? value : []))
  }
  has(name) {
    return this.#pairs.some(([key]) => key === name)
  }
  append(name, value) {
    this.#pairs = [...this.#pairs, [String(name), String(value)]]
  }
  set(name, value) {
    const at = this.#pairs.findIndex(([key]) => key === name)
    this.delete(name)
    this.#pairs = this.#pairs.toSpliced(at < 0 ? this.size : at, 0, [String(name), String(value)])
  }
  delete(name) {
    this.#pairs = this.#pairs.filter(([key]) => key !== name)
  }
  sort() {
    this.#pairs = this.#pairs.toSorted(([a], [b]) => (a < b ? -1 : Number(a > b)))
  }
  entries() {
    return this.#pairs.values()
  }
  keys() {
    return this.#pairs.values().map(([name]) => name)
  }
  values() {
    return this.#pairs.values().map(([, value]) => value)
  }
  forEach(visit) {
    for (const [name, value] of this.#pairs) visit(value, name, this)
  }
  toString() {
    return this.#pairs.map((pair) => pair.map(encode).join("=")).join("&")
  }
  [Symbol.iterator]() {
    return this.entries()
  }
  get [Symbol.toStringTag]() {
    return "URLSearchParams"
  }
}

/** The host parses. */
class URL {
  #parts

  constructor(input, base) {
    this.#parts = call("url", String(input), base && String(base))
    if (this.#parts === null)
      throw Object.assign(nodeError("ERR_INVALID_URL", "Invalid URL", TypeError), { input: String(input) })
  }
  static canParse = (input, base) => call("url", String(input), base && String(base)) !== null
  static parse = (input, base) => (URL.canParse(input, base) ? new URL(input, base) : null)
  static {
    for (const name of "href origin protocol username password host hostname port pathname search hash".split(" "))
      Object.defineProperty(URL.prototype, name, {
        enumerable: true,
        get() {
          return this.#parts[name]
        },
        set(value) {
          this.#parts = call("url", this.href, null, name, String(value)) ?? this.#parts
        },
      })
  }
  get searchParams() {
    const params = new URLSearchParams()
    owners.set(params, this)
    return params
  }
  toString() {
    return this.href
  }
  toJSON() {
    return this.href
  }
  [Symbol.for("nodejs.util.inspect.custom")](_, options, inspect) {
    return `URL ${inspect(this.#parts, options)}`
  }
}

/** The result of the legacy `parse`. */
function Url() {
  for (const name of "protocol slashes auth host port hostname hash search query pathname path href".split(" "))
    this[name] = null
}

function parse(text, parsesQuery) {
  const [, protocol, slashes, auth, hostname, port, path, search, hash] =
    /^(?:([a-z][\w+.-]*:)(?:(\/\/)(?:([^/?#]*)@)?([^/?#]*?)(?::(\d+))?(?=[/?#]|$))?)?([^?#]*)(\?[^#]*)?(#.*)?$/is.exec(
      text.trim(),
    )
  const pathname = path || (/^(http|ws)/.test(protocol) ? "/" : undefined)
  const query = parsesQuery ? querystring.parse(search?.slice(1)) : search?.slice(1)
  const url = new Url()
  const parts = {
    protocol,
    slashes: slashes && true,
    auth: auth && querystring.unescape(auth),
    host: port ? `${hostname}:${port}` : hostname,
  }
  for (const [name, value] of Object.entries({ ...parts, port, hostname, hash, search, query, pathname }))
    url[name] = value ?? null
  return Object.assign(url, { path: (pathname ?? "") + (search ?? "") || null, href: format(url) })
}

function format(url) {
  if (typeof url === "string" || url instanceof URL) return String(url)
  const host = url.host ?? (url.hostname && url.hostname + (url.port ? `:${url.port}` : ""))
  const query = typeof url.query === "object" && querystring.stringify(url.query)
  const parts = [
    url.protocol?.replace(/:?$/, ":"),
    (host || url.slashes) && "//",
    url.auth && `${url.auth}@`,
    host,
    url.pathname,
  ]
  return [...parts, url.search ?? (query && `?${query}`), url.hash].filter(Boolean).join("")
}

module.exports = {
  ...{ URL, URLSearchParams, Url, parse, format },
  resolve: (from, to) =>
    new URL(to, new URL(from, "http://relative.invalid")).href.replace("http://relative.invalid", ""),
  domainToASCII: (name) => URL.parse(`http://${name}`)?.hostname ?? "",
  fileURLToPath: (url) => decodeURIComponent(new URL(url).pathname),
  pathToFileURL: (path) =>
    new URL(`file://${require("node:path").resolve(path).replace(/[%?#]/g, encodeURIComponent)}`),
  urlToHttpOptions: ({ protocol, hostname, port, pathname, search, username, password }) => ({
    ...{ protocol, hostname, path: pathname + search },
    ...(port && { port: Number(port) }),
    ...(username && { auth: decodeURIComponent(`${username}:${password}`) }),
  }),
}
