import { queryOf } from "../../../core/url-query.ts"
import { type AppHost, type Application, keep, recall, text } from "../../docker/engine/containers/application.ts"
import { sha256 } from "../../docker/engine/images/image.ts"
import type { AppRequest, AppResponse } from "../../docker/http/request.ts"
import { isAdmitted } from "../tools/htpasswd.ts"

const root = "/var/lib/registry/docker/registry/v2"
const blobAt = (digest: string): string => `${root}/blobs/sha256/${digest.slice(7, 9)}/${digest.slice(7)}/data`
const manifestsOf = (name: string): string => `${root}/repositories/${name}/manifests.json`
const names = `${root}/repositories.json`

const json = (value: unknown, status = 200, headers: Readonly<Record<string, string>> = {}): AppResponse => ({
  status,
  body: `${JSON.stringify(value)}\n`,
  headers: { "Content-Type": "application/json", "Docker-Distribution-Api-Version": "registry/2.0", ...headers },
})

const error = (status: number, code: string, message: string): AppResponse =>
  json({ errors: [{ code, message, detail: null }] }, status)

const texts = (value: unknown): Readonly<Record<string, string>> =>
  typeof value === "object" && value !== null ? (value as Readonly<Record<string, string>>) : {}

/** A registry of images, with the HTTP API of the real one. What it has is in its files, so that a volume keeps it. */
export const registry: Application = (request, host) => {
  const { method, path: url, body = "" } = request
  const { files } = host
  const [path = ""] = url.split("?")
  const query = queryOf(url)
  if (isRefused(request, host)) {
    const refused = error(401, "UNAUTHORIZED", "authentication required")
    const realm = `Basic realm="${host.env.get("REGISTRY_AUTH_HTPASSWD_REALM")}"`
    return { ...refused, headers: { ...refused.headers, "WWW-Authenticate": realm } }
  }
  const repositories = Object.keys(texts(recall(files, names))).sort()
  if (path === "/v2/" || path === "/v2") return json({})
  if (path === "/v2/_catalog") return json({ repositories })
  const [, name = "", kind, rest = ""] = /^\/v2\/(.+)\/(tags|manifests|blobs)\/(.+)$/.exec(path) ?? []
  if (kind === undefined) return text("404 page not found\n", 404)
  const tags = texts(recall(files, manifestsOf(name)))
  if (kind === "tags")
    return repositories.includes(name)
      ? json({ name, tags: Object.keys(tags).sort() })
      : error(404, "NAME_UNKNOWN", "repository name not known to registry")
  if (kind === "manifests") {
    if (method === "PUT") {
      const digest = sha256(Buffer.from(body, "latin1"))
      write(digest, body)
      keep(files, manifestsOf(name), { ...tags, ...(rest.startsWith("sha256:") ? {} : { [rest]: digest }) })
      keep(files, names, { ...texts(recall(files, names)), [name]: "" })
      return { status: 201, body: "", headers: { "Docker-Content-Digest": digest } }
    }
    const digest = rest.startsWith("sha256:") ? rest : (tags[rest] ?? "")
    const entry = digest ? files.find(blobAt(digest)) : undefined
    if (entry?.type !== "file") return error(404, "MANIFEST_UNKNOWN", "manifest unknown")
    const headers = { "Content-Type": mediaTypeOf(entry.data), "Docker-Content-Digest": digest }
    return { status: 200, body: entry.data, headers }
  }
  if (method === "POST" && rest.startsWith("uploads")) {
    const digest = new URLSearchParams(query).get("digest")
    if (digest) return upload(digest, body)
    return { status: 202, body: "", headers: { Location: `/v2/${name}/blobs/uploads/1` } }
  }
  if (method === "PUT") return upload(new URLSearchParams(query).get("digest") ?? "", body)
  const entry = /^sha256:[0-9a-f]{64}$/.test(rest) ? files.find(blobAt(rest)) : undefined
  if (entry?.type !== "file") return error(404, "BLOB_UNKNOWN", "blob unknown to registry")
  return {
    status: 200,
    body: entry.data,
    headers: { "Content-Type": "application/octet-stream", "Docker-Content-Digest": rest },
  }

  function upload(digest: string, data: string): AppResponse {
    if (sha256(Buffer.from(data, "latin1")) !== digest)
      return error(400, "DIGEST_INVALID", "provided digest did not match uploaded content")
    write(digest, data)
    return {
      status: 201,
      body: "",
      headers: { "Docker-Content-Digest": digest, Location: `/v2/${name}/blobs/${digest}` },
    }
  }

  function write(digest: string, data: string): void {
    if (files.find(blobAt(digest))) return
    keep(files, blobAt(digest), "")
    files.write(blobAt(digest), data)
  }
}

/** Whether the registry wants a password, and this is none of those in its file. */
function isRefused({ authorization = "" }: AppRequest, { env, files }: AppHost): boolean {
  if (env.get("REGISTRY_AUTH") !== "htpasswd") return false
  const entry = files.find(env.get("REGISTRY_AUTH_HTPASSWD_PATH") || "/etc/docker/registry/htpasswd")
  const given = Buffer.from(authorization.replace(/^Basic /i, ""), "base64").toString("utf8")
  const [user = "", password = ""] = given.split(/:(.*)/s)
  return entry?.type !== "file" || !isAdmitted(entry.data, user, password)
}

function mediaTypeOf(manifest: string): string {
  try {
    return String(JSON.parse(manifest).mediaType ?? "application/json")
  } catch {
    return "application/json"
  }
}
