import { contains, parseAddress, parseCidr } from "../../../../core/ip.ts"
import { sizeOf } from "../../../docker/engine/size.ts"
import { headerOf } from "../../../docker/http/message.ts"
import type { AppResponse } from "../../../docker/http/request.ts"
import { parseUrl } from "../../../docker/http/url.ts"
import { connectTo } from "../../../docker/kernel/connect.ts"
import type { Process, Run } from "../../../docker/kernel/process.ts"
import { httpRequest } from "../../protocols/http.ts"
import { formatTime } from "../../tools/date.ts"
import { isAdmitted } from "../../tools/htpasswd.ts"
import { contentTypeOf, fileResponse, folderPage, statusPage, uriOf } from "../web.ts"
import { type Directive, named } from "./config.ts"
import type { RequestState } from "./request.ts"
import type { Upstreams } from "./upstreams.ts"

/** A response, the status of an error, or an internal redirect: to "@name", or with "" to where the URI leads by now. */
type Verdict = AppResponse | number | string

const redirects_max = 10
const timeout_ms = 60_000

/** The part of a file that a Range header asks for, if that is a single range from an offset. */
function partOf(file: AppResponse, range: string): AppResponse {
  const [, from, to] = /^bytes=(\d+)-(\d*)$/.exec(range) ?? []
  const body = from && file.body.slice(Number(from), to ? Number(to) + 1 : undefined)
  const part = `bytes ${from}-${Number(from) + (body?.length ?? 0) - 1}/${file.body.length}`
  return body ? { status: 206, headers: { ...file.headers, "Content-Range": part }, body } : file
}

/** The phases of one request: rewrite, access, content. */
export class Phases {
  readonly #worker: Process
  readonly #state: RequestState
  readonly #upstreams: Upstreams

  constructor(worker: Process, state: RequestState, upstreams: Upstreams) {
    this.#worker = worker
    this.#state = state
    this.#upstreams = upstreams
  }

  *respond(): Run<AppResponse> {
    const state = this.#state
    const found = yield* this.#follow(this.#rewrite(state.server) ?? "")
    const response = typeof found === "number" ? yield* this.#errorPage(found) : found
    const added = state.inherited("add_header").filter(({ args }) => response.status < 400 || args[2] === "always")
    return { ...response, headers: { ...response.headers, Server: this.#signature, ...this.#headers(added) } }
  }

  get #signature(): string {
    return this.#state.setting("server_tokens") === "off" ? "nginx" : this.#state.expand("nginx/$nginx_version")
  }

  #headers(directives: ReadonlyArray<Directive>): Record<string, string> {
    // The values of a header that is there several times are lines.
    const all: Record<string, string> = {}
    for (const [name = "", value] of directives.map(({ args }) => [args[0], this.#state.expand(args[1] ?? "")]))
      if (value) all[name] = all[name] ? `${all[name]}\n${value}` : value
    return all
  }

  *#follow(first: Verdict): Run<AppResponse | number> {
    const state = this.#state
    let verdict = first
    for (let round = 0; typeof verdict === "string"; round++) {
      if (round > redirects_max)
        return yield* this.#error(
          500,
          `rewrite or internal redirection cycle while internally redirecting to "${state.uri}"`,
        )
      state.blocks = verdict
        ? named(state.server, "location").filter(({ args }) => args[0] === verdict)
        : state.locate()
      if (round === 0 && state.own("internal") && state.uri === uriOf(state.request.path)) return 404
      if ((state.request.body?.length ?? 0) > (sizeOf(state.setting("client_max_body_size") ?? "1m") || Infinity))
        return 413
      verdict =
        (state.location && this.#rewrite(state.location)) ??
        this.#access() ??
        this.#tryFiles() ??
        (yield* this.#content())
    }
    return verdict
  }

  *#errorPage(status: number): Run<AppResponse> {
    const { args = [] } = this.#state.inherited("error_page").find((one) => one.args.includes(`${status}`)) ?? {}
    const target = args.at(-1)
    const page = target === undefined ? status : yield* this.#follow(this.#internal(target))
    if (typeof page === "number") return statusPage(page, this.#signature)
    const given = args.find((word) => word.startsWith("="))
    return { ...page, status: given ? Number(given.slice(1)) || page.status : status }
  }

  #internal(target: string): Verdict {
    if (target.startsWith("@")) return target
    if (target.startsWith("=")) return Number(target.slice(1)) || 500
    this.#state.goTo(this.#state.expand(target))
    return ""
  }

  #redirect(status: number, target: string): AppResponse {
    // With the port that the client has asked, where nginx names its own: published ports lead to it.
    const Location = target.startsWith("/") ? this.#state.expand("$scheme://$http_host") + target : target
    return statusPage(status, this.#signature, { Location })
  }

  #rewrite({ block }: Directive): Verdict | undefined {
    const state = this.#state
    let verdict: Verdict | undefined
    for (const directive of block) {
      const {
        name,
        args: [first = "", second, flag],
      } = directive
      if (name === "set") state.variables.set(first.slice(1), state.expand(second ?? ""))
      else if (name === "return") return this.#returned(first, second)
      else if (name === "if" && this.#holds(directive.args)) {
        state.blocks = [directive, ...state.blocks]
        const inner = this.#rewrite(directive)
        if (inner !== undefined) return inner
      } else if (name === "rewrite" && state.matches(first, state.uri)) {
        const target = state.expand(second ?? "")
        if (flag === "permanent" || flag === "redirect" || /^https?:/.test(target))
          return this.#redirect(
            flag === "permanent" ? 301 : 302,
            target.includes("?") ? target.replace(/\?$/, "") : target + state.expand("$is_args$args"),
          )
        state.goTo(target)
        verdict = flag === "break" ? undefined : ""
        if (flag) break
      }
    }
    return verdict
  }

  #returned(code: string, text: string | undefined): Verdict {
    const state = this.#state
    const status = Number(code) || 302
    if (status > 300 && status < 400) return this.#redirect(status, state.expand(text ?? code))
    if (text === undefined && status >= 400) return status
    return {
      status,
      headers: { "Content-Type": contentTypeOf(state.uri, state.setting("default_type") ?? "text/plain") },
      body: state.expand(text ?? ""),
    }
  }

  #holds(args: ReadonlyArray<string>): boolean {
    const state = this.#state
    const [left = "", operator, right = ""] = args
      .join("\n")
      .replace(/^\(\n?|\n?\)$/g, "")
      .split("\n")
    if (operator === undefined) return !["", "0"].includes(state.expand(left))
    if (/^!?-[fde]$/.test(left)) {
      const { type } = this.#worker.files.find(state.expand(operator)) ?? {}
      return (type !== undefined && !left.endsWith(type === "file" ? "d" : "f")) !== left.startsWith("!")
    }
    const isMet = operator.includes("~")
      ? state.matches(right, state.expand(left), operator)
      : state.expand(left) === state.expand(right)
    return isMet !== operator.startsWith("!")
  }

  #access(): Verdict | undefined {
    const state = this.#state
    const method = state.request.method.replace("HEAD", "GET")
    const limits = state.location ? named(state.location, "limit_except") : []
    state.blocks = [...limits.filter(({ args }) => !args.includes(method)), ...state.blocks]
    const from = parseAddress(state.expand("$remote_addr"))
    const rule = state.inherited("allow", "deny").find(({ args: [range = ""] }) => {
      const subnet = parseCidr(range.includes("/") ? range : `${range}/32`)
      return range === "all" || (from && subnet && contains(subnet, from))
    })
    if (rule?.name === "deny") return 403
    const realm = state.setting("auth_basic") ?? "off"
    if (realm === "off") return undefined
    const users = this.#worker.files.find(
      (state.setting("auth_basic_user_file") ?? "").replace(/^(?!\/)/, "/etc/nginx/"),
    )
    const [user = "", password = ""] = Buffer.from(state.request.authorization?.slice(6) ?? "", "base64")
      .toString()
      .split(/:(.*)/s)
    if (users?.type === "file" && isAdmitted(users.data, user, password)) return undefined
    return statusPage(401, this.#signature, { "WWW-Authenticate": `Basic realm="${realm}"` })
  }

  #tryFiles(): Verdict | undefined {
    const state = this.#state
    const choices = state.own("try_files")
    if (choices === undefined) return undefined
    for (const choice of choices.slice(0, -1)) {
      const uri = state.expand(choice.replace(/\/$/, ""))
      if (this.#worker.files.find(state.fileOf(uri))?.type !== (choice.endsWith("/") ? "folder" : "file")) continue
      state.uri = uri
      return undefined
    }
    return this.#internal(choices.at(-1) ?? "")
  }

  *#content(): Run<Verdict> {
    const state = this.#state
    const { files } = this.#worker
    const [target] = state.own("proxy_pass") ?? state.own("fastcgi_pass") ?? state.own("uwsgi_pass") ?? []
    if (target !== undefined) return yield* this.#proxy(target)
    if (state.own("stub_status")) return this.#returned("200", "Active connections: 1 \n")
    const path = state.fileOf()
    if (state.uri.endsWith("/") && files.find(path)?.type === "folder") {
      const index = (state.inherited("index")[0]?.args ?? ["index.html"]).find((name) => files.find(`${path}/${name}`))
      if (index) return this.#internal(`\${uri}${index}`)
      return state.setting("autoindex") === "on"
        ? folderPage(files, path, state.uri)
        : yield* this.#error(403, `directory index of "${path}" is forbidden`)
    }
    const found = fileResponse(files, path, state.setting("default_type"))
    if (found === 301) return this.#redirect(301, state.expand("$uri/$is_args$args"))
    if (typeof found !== "number")
      return /^(GET|HEAD)$/.test(state.request.method) ? partOf(found, state.expand("$http_range")) : 405
    return yield* this.#error(
      found,
      `open() "${path}" failed (${found === 404 ? "2: No such file or directory" : "13: Permission denied"})`,
    )
  }

  *#proxy(target: string): Run<Verdict> {
    const [state, worker] = [this.#state, this.#worker]
    const { request, uri } = state
    const url = parseUrl(state.expand(target))
    const prefix = state.location?.args.at(-1) ?? ""
    const query = state.expand("$is_args$args")
    if (prefix === `${uri}/`) return this.#redirect(301, prefix + query)
    const isVariable = target.includes("$")
    const changed = url.path && uri.startsWith(prefix) ? url.path + uri.slice(prefix.length) : uri
    const encoded = changed.replace(
      /[^!-~]|[%?#]/g,
      (one) => `%${one.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`,
    )
    const path = (isVariable && url.path) || (changed === uriOf(request.path) ? request.path : encoded + query)
    state.variables.set("proxy_host", url.authority)
    const set = { Host: url.authority, ...this.#headers(state.inherited("proxy_set_header")) }
    const passed = Object.entries(request.headers ?? {}).filter(
      // As the real one, it passes an upgrade on only where its configuration sets these two.
      ([name]) => headerOf(set, name.toLowerCase()) === undefined && !/^(upgrade|connection)$/i.test(name),
    )
    const [resolver] = state.inherited("resolver")
    if (isVariable && resolver === undefined && this.#upstreams.needsResolver(url))
      return yield* this.#error(502, `no resolver defined to resolve ${url.host}`)
    const peers = this.#upstreams.next(url, resolver)
    for (const { address, port } of peers) {
      const until = worker.kernel.now + timeout_ms
      const connection = yield* connectTo(worker, address, port, timeout_ms)
      state.variables.set("upstream_addr", `${address}:${port}`)
      const response = connection.error
        ? undefined
        : yield* httpRequest(
            worker,
            connection,
            { ...request, path, headers: { ...set, ...Object.fromEntries(passed) } },
            until,
          )
      if (response) return response
      if (worker.kernel.now >= until) return yield* this.#error(504, "upstream timed out (110: Connection timed out)")
      const why = connection.error
        ? `connect() failed (${connection.state === "refused" ? 111 : 113}: ${connection.error}) while connecting to upstream`
        : "upstream prematurely closed connection"
      yield* this.#error(502, `${why}, upstream: "http://${address}:${port}${path}"`)
    }
    return peers.length > 0 ? 502 : yield* this.#error(502, `${url.host} could not be resolved (3: Host not found)`)
  }

  *#error(status: number, text: string): Run<number> {
    const { kernel, pid } = this.#worker
    const about = this.#state.expand('client: $remote_addr, request: "$request_method $request_uri HTTP/1.1"')
    yield* this.#worker.write(
      `${formatTime("%Y/%m/%d %H:%M:%S", kernel.wallClock)} [error] ${pid}#${pid}: ${text}, ${about}\n`,
      2,
    )
    return status
  }
}
