// A registry that behaves like Docker Hub, GHCR or ECR: bearer tokens, redirected blobs, and indexes with an attestation.

import { spawn } from "node:child_process"
import { createHash, randomUUID } from "node:crypto"
import { once } from "node:events"
import { createServer, type IncomingMessage, type ServerResponse } from "node:http"
import { setTimeout as pause } from "node:timers/promises"
import { gzipSync } from "node:zlib"
import { fileHeader, padding } from "../core/tar/tar.ts"
import type { RegistryCondition } from "../sim/docker/engine/images/registry-condition.ts"
import { within } from "./lan.ts"

const oci = "application/vnd.oci.image."
/** Engines keep a token for at least a minute, whatever it says. */
const token_s = 60
const slowLayer_ms = 2_000

const digestOf = (data: Buffer): string => `sha256:${createHash("sha256").update(data).digest("hex")}`

/** Repositories under private/ need the login. Like GHCR, it refuses an expired one for public repositories too. */
export class Registry {
  condition: RegistryCondition = "working"
  /** As long as the tokens of clouds. */
  readonly password = randomUUID().repeat(100)
  /** The downloads that hang, until their clients give up. */
  readonly stalled = new Set<ServerResponse>()
  readonly #base: Buffer
  readonly #packedBase: Buffer
  readonly #blobs = new Map<string, { readonly data: Buffer; readonly mediaType: string }>()
  readonly #tags = new Map<string, string>()
  readonly #tokens = new Map<string, { readonly isMember: boolean; readonly until: number }>()
  readonly #server = createServer((request, response) => void this.#answer(request, response))

  /** `rootfs`: a tar archive, which is the first layer of every image. */
  constructor(rootfs: Buffer) {
    this.#base = rootfs
    this.#packedBase = gzipSync(rootfs)
  }

  /** A process in the namespace opens the port, and hands it over. */
  async listen(namespace: string, port: number): Promise<void> {
    const script = `const s = net.createServer().listen(${port}, "0.0.0.0", () => process.send("", s))`
    const opener = spawn(...within(namespace, process.execPath, ["-e", script]), { stdio: [0, 1, 2, "ipc"] })
    const [, socket] = await once(opener, "message")
    this.#server.listen(socket)
    opener.kill()
    await once(opener, "exit")
  }

  close(): void {
    this.#server.close()
    this.#server.closeAllConnections()
  }

  /** Moves a tag such as "app:1" to an image that sleeps, with $VERSION and three layers of its own. */
  publish(tag: string, version: string): void {
    const own = [1, 2, 3].map((number) => {
      const text = Buffer.from(`${tag} ${version} ${number}`)
      return Buffer.concat([fileHeader("version", text.length), text, padding(text.length), Buffer.alloc(1_024)])
    })
    const packed = [this.#packedBase, ...own.map((tar) => gzipSync(tar))]
    const layers = packed.map((data) => this.#put("layer.v1.tar+gzip", data))
    const config = { Env: ["PATH=/bin", `VERSION=${version}`], Cmd: ["sleep", "1d"], StopSignal: "SIGKILL" }
    const rootfs = { type: "layers", diff_ids: [this.#base, ...own].map(digestOf) }
    const manifest = (platform: object, settings: object, layers: ReadonlyArray<object>) => {
      const config = this.#put("config.v1+json", Buffer.from(JSON.stringify({ ...platform, ...settings })))
      return { platform, ...this.#document("manifest.v1+json", { config, layers }) }
    }

    const here = manifest(
      { os: "linux", architecture: process.arch.replace("x64", "amd64") },
      { config, rootfs },
      layers,
    )
    const arm = manifest({ os: "linux", architecture: "arm", variant: "v7" }, { config, rootfs }, layers)
    const attestation = {
      ...manifest({ os: "unknown", architecture: "unknown" }, {}, []),
      annotations: { "vnd.docker.reference.type": "attestation-manifest", "vnd.docker.reference.digest": here.digest },
    }
    this.#tags.set(tag, this.#document("index.v1+json", { manifests: [arm, here, attestation] }).digest)
  }

  #document(type: string, body: object) {
    return this.#put(type, Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: oci + type, ...body })))
  }

  #put(type: string, data: Buffer) {
    const descriptor = { mediaType: oci + type, digest: digestOf(data), size: data.length }
    this.#blobs.set(descriptor.digest, { data, mediaType: descriptor.mediaType })
    return descriptor
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { url = "", method, headers } = request
    const credential = headers.authorization?.split(" ")[1] ?? ""
    if (this.condition === "failing") return response.writeHead(503).end()
    if (url.startsWith("/token")) {
      const form = new URLSearchParams((await request.toArray()).join(""))
      return this.#issueToken(response, form.get("password") ?? atob(credential).split(":")[1])
    }

    const [, name = "", kind, reference = ""] = /^\/v2\/(.+)\/(manifests|blobs|cdn)\/(.+)$/.exec(url) ?? []
    if (kind !== "cdn" && !this.#admits(credential, name)) {
      response.setHeader("WWW-Authenticate", `Bearer realm="http://${headers.host}/token",service="registry"`)
      return refuse(response, 401, "UNAUTHORIZED")
    }
    if (url === "/v2/") return response.end("{}")
    if (kind === "blobs") return response.writeHead(307, { Location: url.replace("/blobs/", "/cdn/") }).end()
    // Docker Hub counts only these requests.
    if (this.condition === "throttled" && kind === "manifests" && method === "GET")
      return refuse(response, 429, "TOOMANYREQUESTS")

    const digest = this.#tags.get(`${name}:${reference}`) ?? reference
    const blob = this.#blobs.get(digest)
    if (blob === undefined) return refuse(response, 404, "MANIFEST_UNKNOWN")
    const { data, mediaType } = blob
    response.writeHead(200, {
      "Content-Type": mediaType,
      "Content-Length": data.length,
      "Docker-Content-Digest": digest,
    })
    return method === "GET" && mediaType.endsWith("gzip") ? this.#sendLayer(response, data) : response.end(data)
  }

  #issueToken(response: ServerResponse, password: string | undefined): unknown {
    if (password && (password !== this.password || this.condition === "expired")) return refuse(response, 403, "DENIED")
    const token = randomUUID()
    this.#tokens.set(token, { isMember: Boolean(password), until: Date.now() + token_s * 1_000 })
    return response.end(JSON.stringify({ token, access_token: token, expires_in: token_s }))
  }

  #admits(token: string, repository: string): boolean {
    const { isMember = false, until = 0 } = this.#tokens.get(token) ?? {}
    return Date.now() < until && (isMember ? this.condition !== "expired" : !repository.startsWith("private/"))
  }

  async #sendLayer(response: ServerResponse, data: Buffer): Promise<void> {
    response.write(data.subarray(0, 10))
    if (this.condition === "stalled") {
      this.stalled.add(response.once("close", () => this.stalled.delete(response)))
      return
    }
    if (this.condition === "slow") await pause(slowLayer_ms)
    response.end(data.subarray(10))
  }
}

const refuse = (response: ServerResponse, status: number, code: string): unknown =>
  response
    .writeHead(status, { "Content-Type": "application/json" })
    .end(JSON.stringify({ errors: [{ code, message: code.toLowerCase().replace("_", " ") }] }))
