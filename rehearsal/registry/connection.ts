import { type IncomingMessage, type RequestOptions, request as requestHttp } from "node:http"
import { request as requestHttps } from "node:https"
import { isIP } from "node:net"
import { connect as connectTls, type SecureContext } from "node:tls"
import { RegistryError } from "./error.ts"
import { proxyTo, tunnelTo } from "./proxy.ts"
import { resolveName } from "./resolve-name.ts"
import { authoritiesFor, isInsecure } from "./trust.ts"

/** The size limit of a response. No manifest is larger. */
const answer_bytes_max = 4 * 1024 * 1024
const redirects_max = 5

export interface RegistryAnswer {
  readonly status: number
  /** The header WWW-Authenticate. */
  readonly challenge: string
  readonly text: string
}

interface Asked {
  readonly headers: Readonly<Record<string, string>>
  /** A body that is sent like an HTML form. */
  readonly form?: URLSearchParams | undefined
}

/** Sends requests to one registry, and to the servers that it refers clients to, such as its token server. */
export class RegistryConnection {
  readonly #registry: string
  readonly #signal: AbortSignal
  readonly #lookup: NonNullable<RequestOptions["lookup"]>
  /** The registry's scheme and host. Undefined before the first request. */
  #origin: string | undefined
  #isInsecure = false
  #authorities: SecureContext | undefined

  constructor(registry: string, signal: AbortSignal) {
    this.#registry = registry
    this.#signal = signal
    this.#lookup = async (hostname, _, done) => {
      const found = await resolveName(hostname, signal)
      const error = Object.assign(new Error(`no address for ${hostname}`), { code: "ENOTFOUND" })
      done(found.length > 0 ? null : error, [...found])
    }
  }

  /** Whether the registry is reached over HTTPS. True before the first request. */
  get isEncrypted(): boolean {
    return this.#origin?.startsWith("https:") ?? true
  }

  /** Sends a request. `target` is a path on the registry, or a whole URL. */
  async ask(
    target: string,
    headers: Readonly<Record<string, string>>,
    form?: URLSearchParams,
  ): Promise<RegistryAnswer> {
    const asked = { headers, form }
    if (!target.startsWith("/")) return this.#follow(target, asked)
    if (this.#origin !== undefined) return this.#follow(`${this.#origin}${target}`, asked)
    this.#origin = `https://${this.#registry}`
    const url = new URL(this.#origin)
    // A machine that uses a proxy often cannot resolve the names that it reaches through it.
    const addresses = proxyTo(url) ? [] : await resolveName(url.hostname, this.#signal)
    this.#isInsecure = isInsecure(this.#registry, addresses)
    return this.#isInsecure ? this.#try(target, asked) : this.#follow(`${this.#origin}${target}`, asked)
  }

  /**
   * Sends the first request to an insecure registry: over plain HTTP first, then over HTTPS. A TLS server refuses a
   * plain request at once, while a plain server may hang when it gets a TLS handshake.
   */
  async #try(target: string, asked: Asked): Promise<RegistryAnswer> {
    this.#origin = `http://${this.#registry}`
    const plain = await this.#follow(`${this.#origin}${target}`, asked).catch((error: unknown) => {
      if (this.#signal.aborted) throw error
    })
    if (plain !== undefined && plain.status !== 400) return plain
    this.#origin = `https://${this.#registry}`
    return this.#follow(`${this.#origin}${target}`, asked)
  }

  async #follow(url: string, asked: Asked, redirects = 0): Promise<RegistryAnswer> {
    // An encrypted registry must not redirect to whatever else this machine can reach, such as the services of its
    // cloud.
    if (this.isEncrypted && !url.startsWith("https:"))
      throw new RegistryError(`${this.#registry} redirects to an unencrypted address`)
    const response = await this.#send(new URL(url), asked)
    const { statusCode: status = 0, headers: received } = response
    if (status >= 300 && status < 400 && received.location && redirects < redirects_max) {
      response.destroy()
      // The token is for the registry alone, so it is not sent to the server that the redirect names.
      const { authorization: _, ...rest } = asked.headers
      return this.#follow(new URL(received.location, url).href, { headers: rest }, redirects + 1)
    }
    const parts: Array<Buffer> = []
    let length = 0
    for await (const part of response as AsyncIterable<Buffer>) {
      length += part.length
      if (length > answer_bytes_max) throw new RegistryError(`${this.#registry} sent a response that is too large`)
      parts.push(part)
    }
    return { status, challenge: received["www-authenticate"] ?? "", text: Buffer.concat(parts).toString() }
  }

  async #send(url: URL, asked: Asked): Promise<IncomingMessage> {
    try {
      return await this.#request(url, asked)
    } catch (error) {
      if (!isUntrusted(error)) throw error
      // By default Node trusts only its bundled certificate authorities, while companies install theirs in the system.
      if (this.#authorities === undefined) {
        this.#authorities = authoritiesFor(this.#registry)
        return this.#send(url, asked)
      }
      throw new RegistryError(`the certificate of ${url.host} is not trusted`)
    }
  }

  async #request(url: URL, { headers, form }: Asked): Promise<IncomingMessage> {
    const { protocol, hostname } = url
    const common = { agent: false, signal: this.#signal, lookup: this.#lookup, autoSelectFamily: true }
    const tls = {
      ...(this.#authorities && { secureContext: this.#authorities }),
      rejectUnauthorized: !(this.#isInsecure && url.host === this.#registry),
      ...(isIP(hostname.replace(/^\[|\]$/g, "")) === 0 && { servername: hostname }),
    }
    const socket = protocol === "https:" ? await tunnelTo(url, common) : undefined
    const through = socket && {
      agent: undefined,
      defaultPort: 443,
      createConnection: () => connectTls({ socket, host: hostname, ...tls }),
    }
    const type = { "content-type": "application/x-www-form-urlencoded" }
    const options = {
      ...common,
      ...tls,
      ...through,
      ...(form && { method: "POST" }),
      headers: { ...headers, ...(form && type) },
    }
    return new Promise<IncomingMessage>((done, failed) => {
      const request = protocol === "https:" ? requestHttps : requestHttp
      request(url, options, done).on("error", failed).end(form?.toString())
    })
  }
}

/** Whether an error is OpenSSL's for a certificate that is untrusted, for another name, or expired. */
const isUntrusted = (error: unknown): boolean =>
  /^(ERR_TLS_CERT_ALTNAME_INVALID|.*(CERT|CERTIFICATE|SIGNATURE|CRL)(_.*)?)$/.test(
    String((error as NodeJS.ErrnoException).code),
  )
