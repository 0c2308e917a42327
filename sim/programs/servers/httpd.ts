import type { CommandLine } from "../../docker/engine/options.ts"
import type { AppResponse } from "../../docker/http/request.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { type HttpHandler, serveHttp } from "../protocols/http.ts"
import { fail, hasOption, optionOf } from "../tools/tool.ts"
import { accessLine, fileResponse, folderPage, statusPage, uriOf } from "./web.ts"

function pageOf({ files, name }: Process, root: string, uri: string, lists: boolean): AppResponse {
  const found = fileResponse(files, `${root}${uri.replace(/\/$/, "/index.html")}`)
  if (typeof found !== "number") return found
  if (found === 404 && lists && files.find(`${root}${uri}`)?.type === "folder")
    return folderPage(files, `${root}${uri}`, uri)
  return statusPage(found, name, found === 301 ? { Location: `${uri}/` } : {})
}

/** The port is bound before a daemon leaves its parent, so that the next command finds it. */
function* serve(process: Process, listen: string, isForeground: boolean, handle: HttpHandler): Run<number> {
  const listener = process.listen(Number(listen.replace(/^.*:/, "")) || 80, /^([\d.]+):/.exec(listen)?.[1])
  function* run(server: Process): Run<number> {
    yield* serveHttp(server, listener, handle)
    return 0
  }
  if (isForeground) return yield* run(process)
  process.fork(run).adopt(listener)
  return 0
}

/** `httpd -f -p 80 -h /www` */
function* busyboxHttpd(process: Process, line: CommandLine): Run<number> {
  const home = optionOf(line, "h") ?? "."
  if (process.files.find(process.path(home))?.type !== "folder")
    return yield* fail(process, `httpd: can't change directory to '${home}': No such file or directory`)
  return yield* serve(process, optionOf(line, "p") ?? "80", hasOption(line, "f"), function* ({ path }, worker, from) {
    const response = pageOf(worker, process.path(home), uriOf(path), false)
    if (hasOption(line, "v")) yield* worker.write(`${from}: response:${response.status}\n`, 2)
    return response
  })
}

const apacheConfig = "/usr/local/apache2/conf/httpd.conf"

/** Of Apache's configuration, Listen and DocumentRoot count. */
function* apache(process: Process, line: CommandLine): Run<number> {
  if (hasOption(line, "t") || line.operands[0] === "configtest") return yield* fail(process, "Syntax OK", 0)
  const version = `Apache/${process.env.get("HTTPD_VERSION") ?? "2.4.65"} (Unix)`
  if (hasOption(line, "v", "V")) {
    yield* process.write(`Server version: ${version}\n`)
    return 0
  }
  const config = process.files.find(apacheConfig)
  const setting = (name: string) =>
    config?.type === "file" ? new RegExp(`^\\s*${name}\\s+"?([^"\\s]+)`, "m").exec(config.data)?.[1] : undefined
  const root =
    setting("DocumentRoot") ??
    (process.files.find("/etc/alpine-release") ? "/var/www/localhost/htdocs" : "/var/www/html")
  for (const signal of [2, 15, 28]) process.handlers.set(signal, "catch")
  yield* process.write(`AH00489: ${version} configured -- resuming normal operations\n`, 2)
  const isForeground = process.argv.some((word) => /foreground/i.test(word))
  return yield* serve(process, setting("Listen") ?? "80", isForeground, function* (request, worker, from) {
    const response = pageOf(worker, root, uriOf(request.path), true)
    yield* worker.write(`${accessLine(worker, from, request, response)}\n`)
    return { ...response, headers: { Server: version, ...response.headers } }
  })
}

/** Two servers have this name. */
export const httpd = (process: Process, line: CommandLine): Run<number> =>
  process.name !== "httpd" || hasOption(line, "D") || process.files.find(apacheConfig)
    ? apache(process, line)
    : busyboxHttpd(process, line)
