import { cleanPath } from "../../../core/go/path.ts"
import type { FileSystem } from "../../docker/files/file-system.ts"
import { reasonOf } from "../../docker/http/message.ts"
import type { AppRequest, AppResponse } from "../../docker/http/request.ts"
import { percentDecoded } from "../../docker/http/url.ts"
import type { Process } from "../../docker/kernel/process.ts"
import { formatTime } from "../tools/date.ts"

const types: ReadonlyMap<string, string> = new Map(
  Object.entries({
    html: "text/html",
    htm: "text/html",
    css: "text/css",
    txt: "text/plain",
    xml: "text/xml",
    js: "application/javascript",
    mjs: "application/javascript",
    json: "application/json",
    pdf: "application/pdf",
    wasm: "application/wasm",
    svg: "image/svg+xml",
    png: "image/png",
    jpg: "image/jpeg",
    jpeg: "image/jpeg",
    gif: "image/gif",
    webp: "image/webp",
    ico: "image/x-icon",
  }),
)

export const contentTypeOf = (path: string, otherwise = "application/octet-stream"): string =>
  types.get(path.replace(/^.*\./s, "").toLowerCase()) ?? otherwise

/** The path of a request's target, decoded and without "..". */
export function uriOf(target: string): string {
  const path = percentDecoded(target.replace(/\?.*/s, ""))
  return cleanPath(`/${path}`).replace(/(?<=[^/])$/, path.endsWith("/") ? "/" : "")
}

export function statusPage(status: number, server: string, headers: AppResponse["headers"] = {}): AppResponse {
  const title = `${status} ${reasonOf(status)}`
  const body = `<html>\n<head><title>${title}</title></head>\n<body>\n<center><h1>${title}</h1></center>\n<hr><center>${server}</center>\n</body>\n</html>\n`
  return { status, headers: { "Content-Type": "text/html", ...headers }, body }
}

/** A file, or the status that says why not: 301 for a folder. */
export function fileResponse(files: FileSystem, path: string, defaultType?: string): AppResponse | number {
  const entry = files.find(path)
  if (entry?.type !== "file") return entry?.type === "folder" ? 301 : 404
  return files.may(path, 4)
    ? { status: 200, headers: { "Content-Type": contentTypeOf(path, defaultType) }, body: files.read(path) }
    : 403
}

export function folderPage(files: FileSystem, path: string, uri: string): AppResponse {
  const escaped = (text: string): string => text.replace(/[&<>"]/g, (one) => `&#${one.charCodeAt(0)};`)
  const names = files.list(path).map(([name, { type }]) => escaped(type === "folder" ? `${name}/` : name))
  const links = names.map((name) => `<a href="./${name}">${name}</a>\n`).join("")
  return {
    status: 200,
    headers: { "Content-Type": "text/html" },
    body: `<h1>Index of ${escaped(uri)}</h1>\n<pre>${links}</pre>\n`,
  }
}

/** In the Common Log Format. */
export const accessLine = (
  { kernel }: Process,
  from: string,
  { method, path }: AppRequest,
  { status, body }: AppResponse,
): string =>
  `${from} - - [${formatTime("%d/%b/%Y:%H:%M:%S", kernel.wallClock)} +0000] "${method} ${path} HTTP/1.1" ${status} ${body.length}`
