const { bufferOf } = require("internal/web")

class Headers {
  #values = new Map()

  constructor(init) {
    for (const [name, value] of init?.[Symbol.iterator] ? init : Object.entries(init ?? {})) this.append(name, value)
  }
  append(name, value) {
    this.#values.set(name.toLowerCase(), [...(this.#values.get(name.toLowerCase()) ?? []), String(value)])
  }
  set(name, value) {
    this.#values.set(name.toLowerCase(), [String(value)])
  }
  get(name) {
    return this.#values.get(name.toLowerCase())?.join(", ") ?? null
  }
  has(name) {
    return this.#values.has(name.toLowerCase())
  }
  delete(name) {
    this.#values.delete(name.toLowerCase())
  }
  getSetCookie() {
    return this.#values.get("set-cookie") ?? []
  }
  keys() {
    return [...this.#values.keys()].sort().values()
  }
  values() {
    return this.keys().map((name) => this.get(name))
  }
  entries() {
    return this.keys().map((name) => [name, this.get(name)])
  }
  forEach(visit) {
    for (const [name, value] of this) visit(value, name, this)
  }
  [Symbol.iterator]() {
    return this.entries()
  }
}

async function* chunksOf(body) {
  if (body[Symbol.asyncIterator]) yield* body
  else if (body instanceof Blob) yield bufferOf(await body.arrayBuffer())
  else yield bufferOf(ArrayBuffer.isView(body) || body instanceof ArrayBuffer ? body : String(body))
}

class Body {
  #source
  bodyUsed = false

  constructor(source, headers) {
    this.#source = source ?? null
    this.headers = new Headers(headers)
    if (source?.[Symbol.toStringTag] === "FormData") {
      const boundary = `----formdata-${Math.random().toString(36).slice(2)}`
      this.#source = require("internal/form-data").multipart(source, boundary)
      this.headers.set("content-type", `multipart/form-data; boundary=${boundary}`)
    }
    const type =
      typeof source === "string"
        ? "text/plain"
        : source instanceof URLSearchParams && "application/x-www-form-urlencoded"
    if (type && !this.headers.has("content-type")) this.headers.set("content-type", `${type};charset=UTF-8`)
  }
  get body() {
    if (this.#source !== null && !(this.#source instanceof ReadableStream))
      this.#source = ReadableStream.from(chunksOf(this.#source))
    return this.#source
  }
  clone() {
    const [own, other] = this.body?.tee() ?? [null, null]
    this.#source = own
    const copy = this instanceof Request ? new Request(this, { body: other }) : new Response(other, this)
    return Object.assign(copy, { url: this.url })
  }
  async bytes() {
    if (this.bodyUsed) throw new TypeError("Body is unusable: Body has already been read")
    this.bodyUsed = true
    return new Uint8Array(Buffer.concat(await Array.fromAsync(chunksOf(this.#source ?? ""))))
  }
  async arrayBuffer() {
    return (await this.bytes()).buffer
  }
  async text() {
    return bufferOf(await this.bytes()).toString()
  }
  async json() {
    return JSON.parse(await this.text())
  }
  async blob() {
    return new Blob([await this.bytes()])
  }
}

class Request extends Body {
  constructor(input, init = {}) {
    const base = input instanceof Request ? input : { url: new URL(input).href }
    super(init.body ?? base.body, init.headers ?? base.headers)
    const { method = "GET", signal, redirect = "follow" } = { ...base, ...init }
    Object.assign(this, { url: base.url, method: method.toUpperCase(), signal, redirect })
  }
}

class Response extends Body {
  constructor(body, { status = 200, statusText = "", headers } = {}) {
    super(body, headers)
    Object.assign(this, { status, statusText, ok: status >= 200 && status < 300, url: "", redirected: false })
  }
  static json = (value, init) =>
    new Response(JSON.stringify(value), { ...init, headers: { "content-type": "application/json", ...init?.headers } })
  static redirect = (location, status = 302) => new Response(null, { status, headers: { location } })
}

const redirects_max = 20

async function fetch(input, init) {
  const request = new Request(input, init)
  const { signal, redirect } = request
  const headers = {
    accept: "*/*",
    "user-agent": "node",
    "accept-encoding": "gzip, deflate",
    ...Object.fromEntries(request.headers),
  }
  let [url, method, body] = [request.url, request.method, await request.bytes()]
  for (let redirects = 0; redirects <= redirects_max; redirects++) {
    signal?.throwIfAborted()
    const client = url.startsWith("https:") ? require("node:https") : require("node:http")
    const message = await new Promise((resolve, reject) =>
      client.request(url, { method, headers, signal }, resolve).on("error", reject).end(body),
    ).catch((cause) => {
      throw signal?.aborted ? signal.reason : new TypeError("fetch failed", { cause })
    })
    const { statusCode: status, statusMessage: statusText, rawHeaders } = message
    if (redirect !== "follow" || ![301, 302, 303, 307, 308].includes(status) || !message.headers.location) {
      const pairs = rawHeaders.flatMap((name, at) => (at % 2 ? [] : [[name, rawHeaders[at + 1]]]))
      const isCompressed = /^(gzip|deflate)$/.test(message.headers["content-encoding"]) && method !== "HEAD"
      const content = isCompressed ? message.pipe(require("node:zlib").createUnzip()) : message
      return Object.assign(new Response(content, { status, statusText, headers: pairs }), {
        url,
        redirected: redirects > 0,
      })
    }
    url = new URL(message.resume().headers.location, url).href
    if (status < 307) [method, body] = ["GET", undefined]
  }
  throw new TypeError("fetch failed", { cause: new Error("redirect count exceeded") })
}

module.exports = { fetch, Headers, Request, Response }
