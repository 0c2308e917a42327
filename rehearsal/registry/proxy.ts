import { request as requestHttp } from "node:http"
import { type RequestOptions, request as requestHttps } from "node:https"
import type { Duplex } from "node:stream"
import { contains, parseAddress, parseCidr } from "../../core/ip.ts"
import { RegistryError } from "./error.ts"

/**
 * Whether a server is reached without the proxy: it is on loopback, or NO_PROXY names it. An entry is "*", a domain
 * (with a leading dot, only its subdomains), an address or a network. A domain or an address may have a port.
 */
export function isDirect(noProxy: string, { hostname, port }: Pick<URL, "hostname" | "port">): boolean {
  const name = hostname.toLowerCase().replace(/^\[|\]$|\.$/g, "")
  const address = parseAddress(name)
  const isLocal = address ? address.range() === "loopback" : name === "localhost"
  return (
    isLocal ||
    noProxy.split(/[\s,]+/).some((text) => {
      const entry = text.toLowerCase()
      if (entry === "" || entry === "*") return entry !== ""
      const network = parseCidr(entry)
      if (network) return address !== undefined && contains(network, address)
      const [, bare = "", only] = /^(\[[^\]]*\]|[^:]*|.*:.*:.*?)(?::(\d+))?$/.exec(entry) ?? []
      const named = bare.replace(/^\[|\]$/g, "")
      if (only !== undefined && only !== (port || "443")) return false
      const own = parseAddress(named)
      if (own || address) return own !== undefined && address !== undefined && String(own) === String(address)
      const domain = named.replace(/^\*?\./, "")
      return domain !== "" && (name.endsWith(`.${domain}`) || (name === domain && domain === named))
    })
  )
}

/** The proxy for an HTTPS server, according to HTTPS_PROXY and NO_PROXY. */
export function proxyTo(url: URL): URL | undefined {
  const { HTTPS_PROXY, https_proxy, NO_PROXY, no_proxy } = process.env
  const proxy = HTTPS_PROXY || https_proxy || ""
  if (proxy === "" || isDirect(NO_PROXY || no_proxy || "", url)) return undefined
  return new URL(proxy.includes("://") ? proxy : `http://${proxy}`)
}

/**
 * Connects to an HTTPS server through the proxy that the environment names for it. Undefined if there is none. Throws
 * RegistryError if the proxy refuses.
 */
export async function tunnelTo(url: URL, options: RequestOptions): Promise<Duplex | undefined> {
  const proxy = proxyTo(url)
  if (proxy === undefined) return undefined
  const path = `${url.hostname}:${url.port || 443}`
  const user = [proxy.username, proxy.password].map(decodeURIComponent).join(":")
  const authorization = { "proxy-authorization": `Basic ${Buffer.from(user).toString("base64")}` }
  const headers = { host: path, ...(proxy.username !== "" && authorization) }
  const request = proxy.protocol === "https:" ? requestHttps : requestHttp
  return new Promise((done, failed) => {
    request(proxy, { ...options, method: "CONNECT", path, headers })
      .on("connect", ({ statusCode }, socket) => {
        if (statusCode === 200) return done(socket)
        socket.destroy()
        failed(new RegistryError(`the proxy returned ${statusCode}`))
      })
      .on("error", failed)
      .end()
  })
}
