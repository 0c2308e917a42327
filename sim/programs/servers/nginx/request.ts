import { headerOf } from "../../../docker/http/message.ts"
import type { AppRequest } from "../../../docker/http/request.ts"
import { uriOf } from "../web.ts"
import { type Directive, named } from "./config.ts"

/** What the `listen` directives of a server say. */
export function listensOf(
  server: Directive,
): ReadonlyArray<{ readonly port: number; readonly isLocal: boolean; readonly args: ReadonlyArray<string> }> {
  const given = named(server, "listen").map(({ args }) => args)
  return (given.length > 0 ? given : [["80"]]).map(([address = "", ...args]) => ({
    port: Number(/(?:^|:)(\d+)$/.exec(address)?.[1] ?? 80),
    isLocal: /^(127\.|localhost|\[::1\])/.test(address),
    args,
  }))
}

/** A request on its way through a configuration: the blocks that it is in, and its variables. */
export class RequestState {
  readonly request: AppRequest
  readonly variables: Map<string, string>
  readonly server: Directive
  readonly #http: Directive
  /** Locations and conditions, the innermost first. */
  blocks: ReadonlyArray<Directive> = []
  uri = ""

  constructor(http: Directive, port: number, request: AppRequest, known: Readonly<Record<string, string>>) {
    this.request = request
    this.#http = http
    const host = (headerOf(request.headers, "host") ?? "").replace(/:\d+$/, "").toLowerCase()
    this.variables = new Map(
      Object.entries({
        ...known,
        host,
        server_port: `${port}`,
        request_uri: request.path,
        request_method: request.method,
      }),
    )
    const listens = (server: Directive, option = /(?:)/) =>
      listensOf(server).some((one) => one.port === port && option.test(one.args.join()))
    const servers = named(http, "server").filter((server) => listens(server))
    const namesOf = (server: Directive) => named(server, "server_name").flatMap(({ args }) => args)
    const fits = (name: string) =>
      name.startsWith("~")
        ? this.matches(name.slice(1), host)
        : /^\*?\./.test(name) && host.endsWith(name.replace("*", ""))
    this.server =
      servers.find((server) => namesOf(server).includes(host)) ??
      servers.find((server) => namesOf(server).some(fits)) ??
      servers.find((server) => listens(server, /default/)) ??
      servers[0] ??
      http
    this.variables
      .set("server_name", namesOf(this.server)[0] ?? "")
      .set("scheme", listens(this.server, /ssl/) ? "https" : "http")
    this.goTo(request.path)
  }

  /** A target without a query keeps the one that there is. */
  goTo(target: string): void {
    const [, query] = target.split(/\?(.*)/s)
    this.uri = uriOf(target)
    if (query !== undefined) this.variables.set("args", query)
  }

  /** The directives of the innermost block that has any with one of these names. */
  inherited(...names: ReadonlyArray<string>): ReadonlyArray<Directive> {
    const levels = [...this.blocks, this.server, this.#http].map(({ block }) =>
      block.filter(({ name }) => names.includes(name)),
    )
    return levels.find(({ length }) => length > 0) ?? []
  }

  setting(name: string): string | undefined {
    return this.inherited(name)[0]?.args[0]
  }

  get location(): Directive | undefined {
    return this.blocks.find(({ name }) => name === "location")
  }

  /** The arguments of a directive that inner locations do not inherit. */
  own(name: string): ReadonlyArray<string> | undefined {
    return [...this.blocks.slice(0, 1), this.location ?? this.server].flatMap((block) => named(block, name))[0]?.args
  }

  /** An exact location, else the first regular expression unless the longest prefix forbids it, else that prefix. */
  locate(outer = this.server): ReadonlyArray<Directive> {
    const all = named(outer, "location").map((directive) => {
      const [, kind = "", pattern = ""] = /^(=|\^~|~\*?)?(.*)$/s.exec(directive.args.join("")) ?? []
      return { directive, kind, pattern }
    })
    const [longest] = all
      .filter(({ kind, pattern }) => (kind === "" || kind === "^~") && this.uri.startsWith(pattern))
      .sort((a, b) => b.pattern.length - a.pattern.length)
    const found =
      all.find(({ kind, pattern }) => kind === "=" && pattern === this.uri) ??
      all.find(
        ({ directive, pattern }) =>
          pattern === `${this.uri}/` && longest?.pattern !== this.uri && named(directive, "proxy_pass").length > 0,
      ) ??
      all.find(
        ({ kind, pattern }) => longest?.kind !== "^~" && kind.startsWith("~") && this.matches(pattern, this.uri, kind),
      ) ??
      longest
    return found ? [...this.locate(found.directive), found.directive] : []
  }

  /** The groups of a match become variables. */
  matches(pattern: string, text: string, operator = "~"): boolean {
    const match = new RegExp(pattern.replaceAll("(?P<", "(?<"), operator.endsWith("*") ? "i" : "").exec(text)
    for (const [name, value] of Object.entries({ ...match?.slice(), ...match?.groups }))
      this.variables.set(name, String(value ?? ""))
    return match !== null
  }

  /** The file that a URI stands for. */
  fileOf(uri = this.uri): string {
    const [{ name, args } = { name: "root", args: ["html"] }] = this.inherited("root", "alias")
    const root = this.expand(args[0] ?? "").replace(/^(?!\/)/, "/etc/nginx/")
    if (name === "root") return root.replace(/\/$/, "") + uri
    const prefix = this.blocks.find((block) => named(block, "alias").length > 0)?.args ?? []
    return prefix[0]?.startsWith("~") ? root : root + uri.replace(prefix.at(-1) ?? "", "")
  }

  expand(text: string): string {
    return text.replace(/\$(?:\{(\w+)\}|(\d|\w+))/g, (_, braced, bare) => this.#variable(braced ?? bare) ?? "")
  }

  #variable(name: string): string | undefined {
    const args = this.variables.get("args") ?? ""
    if (name === "uri") return this.uri
    if (name === "is_args") return args && "?"
    if (name === "query_string") return args
    if (name === "request_filename") return this.fileOf()
    if (name === "proxy_add_x_forwarded_for")
      return this.expand("$http_x_forwarded_for, $remote_addr").replace(/^, /, "")
    if (name.startsWith("http_")) return headerOf(this.request.headers, name.slice(5).replaceAll("_", "-"))
    if (name.startsWith("arg_")) return new RegExp(`(?:^|&)${name.slice(4)}=([^&]*)`).exec(args)?.[1]
    const map = named(this.#http, "map").find((one) => one.args[1] === `$${name}`)
    if (map === undefined) return this.variables.get(name)
    const key = this.expand(map.args[0] ?? "")
    const fits = ({ name: pattern }: Directive) =>
      pattern.startsWith("~") && this.matches(pattern.replace(/^~\*?/, ""), key, pattern.slice(0, 2))
    return this.expand((named(map, key)[0] ?? map.block.find(fits) ?? named(map, "default")[0])?.args[0] ?? "")
  }
}
