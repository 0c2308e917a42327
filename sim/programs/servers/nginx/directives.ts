export interface Directive {
  readonly name: string
  readonly args: ReadonlyArray<string>
  /** What is between its braces, with what that includes. */
  readonly block: ReadonlyArray<Directive>
  /** "/etc/nginx/nginx.conf:3" */
  readonly place: string
}

/** The blocks that directives may stand in, and the least and most arguments, for those that the simulation heeds. */
const rows: ReadonlyArray<readonly [names: string, contexts: string, least: number, most?: number]> = [
  ["http events stream", "main", 0, 0],
  ["daemon pid worker_processes", "main", 1, 1],
  ["user", "main", 1, 2],
  ["worker_connections", "events", 1, 1],
  ["server", "http upstream", 0],
  ["upstream", "http", 1, 1],
  ["map", "http", 2, 2],
  ["listen server_name", "server", 1],
  ["location", "server location", 1, 2],
  ["if", "server location", 1],
  ["try_files", "server location", 2],
  ["return", "server location if", 1, 2],
  ["rewrite", "server location if", 2, 3],
  ["set", "server location if", 2, 2],
  ["alias", "location", 1, 1],
  ["proxy_pass", "location if limit_except", 1, 1],
  ["fastcgi_pass uwsgi_pass", "location if", 1, 1],
  ["limit_except", "location", 1],
  ["client_max_body_size server_tokens", "http server location if", 1, 1],
  ["root default_type autoindex", "http server location if", 1, 1],
  ["allow deny auth_basic auth_basic_user_file", "http server location limit_except", 1, 1],
  ["sendfile tcp_nopush tcp_nodelay proxy_http_version proxy_buffering", "http server location if", 1, 1],
  ["keepalive_timeout", "http server location upstream", 1, 2],
  ["index", "http server location if", 1],
  ["access_log", "http server location if limit_except", 1],
  ["error_page", "http server location if", 2],
  ["add_header", "http server location if", 2, 3],
  ["proxy_set_header", "http server location", 2, 2],
]

interface Rule {
  readonly contexts: ReadonlyArray<string>
  readonly least: number
  readonly most: number
}

export const rules: ReadonlyMap<string, Rule> = new Map(
  rows.flatMap(([names, contexts, least, most = Number.POSITIVE_INFINITY]) =>
    names.split(" ").map((name) => [name, { contexts: contexts.split(" "), least, most }] as const),
  ),
)

/** Implemented without a rule, or tuning that changes no response. */
const silent =
  /^(internal|ip_hash|stub_status|resolver|error_log|keepalive\w*|multi_accept|use|worker_\w+|\w+_hash_\w+_size|\w+_temp_path|proxy_(buffer\w*|busy_buffers_size)|gzip_(comp_level|buffers|disable|proxied)|zone)$/
/** Directives that have a rule, with arguments that are not implemented. */
const unimplemented =
  /^(stream|(fastcgi|uwsgi)_pass|(listen|server) .*\b(ssl|quic|proxy_protocol|max_conns)|proxy_pass https:|access_log (?!off|\/dev\/stdout|\/var\/log\/nginx\/access))|unix:/
const knownVariables =
  /^(\d|(http|arg)_\w+|uri|args|is_args|query_string|host(name)?|scheme|nginx_version|remote_addr|server_(addr|name|port|protocol)|request_(uri|method|filename)|proxy_(host|add_x_forwarded_for)|upstream_addr)$/

/** Values that nginx certainly accepts, for directives that the simulation does not validate. */
const usualValues: ReadonlyArray<readonly [names: RegExp, values: RegExp]> = [
  [/^(daemon|sendfile|tcp_no\w+|autoindex|proxy_buffering|multi_accept|server_tokens)$/, /^(on|off)$/],
  [/^worker_processes$/, /^(\d+|auto)$/],
  [/^(worker_(connections|rlimit_nofile)|keepalive(_requests)?|\w+_hash_\w+_size)$/, /^[1-9]\d*$/],
  [/^client_max_body_size$/, /^\d+[kmg]?$/i],
  [/^keepalive_time(out)?$/, /^\d+(ms|[smh])?( \d+s?)?$/],
  [/^proxy_http_version$/, /^1\.[01]$/],
  [/^gzip_comp_level$/, /^[1-9]$/],
  [/^use$/, /^epoll$/],
  [/^error_log$/, /^(stderr|\/dev\/\w+|\/(var\/log\/nginx|tmp)\/[^/ ]+)( (debug|info|notice|warn|error|crit))?$/],
  // Whether these are valid depends on each other.
  [/^proxy_(buffers|buffer_size|busy_buffers_size)$/, /^$/],
]

/** What a configuration has that the simulation does not implement. */
export function unsimulatedIn(outer: Directive, all: string = JSON.stringify(outer)): ReadonlyArray<string> {
  return outer.block.flatMap((directive) => {
    const { name, args, place, block } = directive
    const text = [name, ...args].join(" ")
    const isByMethod = outer.name === "limit_except" && /^(proxy_pass|access_log)$/.test(name)
    if (isByMethod || (rules.has(name) ? unimplemented.test(text) : !silent.test(name)))
      return name === "types" && block.length === 0 ? [] : `"${text.slice(0, 60)}" has no effect in ${place}`
    if (usualValues.some(([names, values]) => names.test(name) && !values.test(args.join(" "))))
      return `a check of "${text.slice(0, 60)}" in ${place}`

    // `set`, `map` and named groups define variables.
    const isOwn = (variable: string) =>
      new RegExp(`"(set","args":\\[|map","args":\\["[^"]*",)"\\$${variable}"|<${variable}>`).test(all)
    const variables = [...text.matchAll(/\$\{?(\d|\w+)/g)].flatMap(([, one = ""]) =>
      knownVariables.test(one) || isOwn(one) ? [] : `the variable $${one} is empty in ${place}`,
    )
    return name === "map" ? variables : [...variables, ...unsimulatedIn(directive, all)]
  })
}

/** The first words of all other directives. They have no effect, and nginx warns of them. */
export const otherDirectives: ReadonlySet<string> = new Set(
  `absolute accept acme add addition aio ancient auth autoindex break brotli charset chunked client connection create dav
  debug directio disable early empty env epoll error etag expires fastcgi flv geo geoip google grpc gunzip gzip hash http2
  http3 if ignore image internal ip js keepalive large least limit lingering load lock log mail map master max memcached
  merge min mirror modern more mp4 msie multi open otel output override pcre perl port post postpone proxy quic random
  read real recursive referer request reset resolver rewrite satisfy scgi secure send sendfile server set slice source
  split ssi ssl sticky stub sub subrequest tcp thread timer tunnel types underscores uninitialized use userid uwsgi valid variables
  worker working xml xslt zone`.split(/\s+/),
)
