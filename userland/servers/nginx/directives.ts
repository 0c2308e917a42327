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
  ["proxy_pass fastcgi_pass uwsgi_pass", "location if", 1, 1],
  ["root default_type autoindex allow deny auth_basic auth_basic_user_file", "http server location if", 1, 1],
  ["index access_log", "http server location if", 1],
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

/** The first words of all other directives, which are taken and have no effect. */
export const otherDirectives: ReadonlySet<string> = new Set(
  `absolute accept acme add addition aio ancient auth autoindex break brotli charset chunked client connection create dav
  debug directio disable early empty env epoll error etag expires fastcgi flv geo geoip google grpc gunzip gzip hash http2
  http3 if ignore image internal ip js keepalive large least limit lingering load lock log mail map master max memcached
  merge min mirror modern more mp4 msie multi open otel output override pcre perl port post postpone proxy quic random
  read real recursive referer request reset resolver rewrite satisfy scgi secure send sendfile server set slice source
  split ssi ssl stub sub subrequest tcp thread timer types underscores uninitialized use userid uwsgi valid variables
  worker working xml xslt zone`.split(/\s+/),
)
