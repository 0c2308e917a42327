import { server } from "../../../docker/engine/containers/stand-in.ts"
import type { CommandLine } from "../../../docker/engine/options.ts"
import { SystemError } from "../../../docker/files/error.ts"
import type { Process, Run } from "../../../docker/kernel/process.ts"
import { signals } from "../../../docker/kernel/signals.ts"
import { type HttpHandler, serveHttp } from "../../protocols/http.ts"
import { fail, hasOption, optionOf } from "../../tools/tool.ts"
import { accessLine } from "../web.ts"
import { ConfigError, ConfigReader, type Directive, descendants, named } from "./config.ts"
import { unsimulatedIn } from "./directives.ts"
import { Phases } from "./phases.ts"
import { listensOf, RequestState } from "./request.ts"
import { Upstreams } from "./upstreams.ts"

interface Configuration {
  readonly http: Directive
  readonly upstreams: Upstreams
  readonly isDaemon: boolean
  readonly hasStreams: boolean
  readonly pidFile: string
  readonly texts: ConfigReader["texts"]
}

const master = "nginx: master process"
/** A real container takes a moment to start, in which those that are started with it get their names. */
const lookups = { count: 20, every_ms: 100 }

const versionOf = ({ env }: Process): string => env.get("NGINX_VERSION") ?? "1.22.1"
const pathOf = (process: Process, line: CommandLine): string =>
  process.path(optionOf(line, "c") ?? "/etc/nginx/nginx.conf")

/** What the official image stumbles over when it is not root, or its files are read-only. Errors: ConfigError. */
function makeTemporaryFolder({ env, files }: Process, http: Directive): void {
  const path = named(http, "client_body_temp_path")[0]?.args[0] ?? "/var/cache/nginx/client_temp"
  if (!env.has("NGINX_VERSION") || files.find(path)) return
  try {
    files.makeFolder(path)
  } catch (error) {
    if (!(error instanceof SystemError)) throw error
    const number = { EACCES: 13, EROFS: 30 }[String(error.code)]
    if (number) throw new ConfigError(`mkdir() "${path}" failed (${number}: ${error.message})`)
  }
}

/** Undefined: it is wrong, and that is said. */
function* configure(process: Process, line: CommandLine): Run<Configuration | undefined> {
  const reader = new ConfigReader(process.files, pathOf(process, line))
  try {
    const main = reader.read(optionOf(line, "g") ?? "")
    const [http = { ...main, block: [] }] = named(main, "http")
    for (const {
      name,
      args: [path = ""],
    } of descendants(http))
      if (name === "ssl_certificate" && /^\/[^$]*$/.test(path) && !process.files.find(path))
        throw new ConfigError(`cannot load certificate "${path}": No such file or directory`)
    if (process.kernel.policy.isExact && !optionOf(line, "s")) makeTemporaryFolder(process, http)
    for (const what of unsimulatedIn(main)) yield* process.write(`nginx: [warn] not simulated: ${what}\n`, 2)
    const upstreams = new Upstreams(process, http)
    const unresolvable = upstreams.checkResolving()
    if (unresolvable) throw unresolvable
    for (let round = 0; process.kernel.policy.isExact; round++) {
      const missing = upstreams.resolve()
      if (missing === undefined) break
      if (round === lookups.count) throw missing
      yield* process.sleep(lookups.every_ms)
    }
    const pidFile = named(main, "pid")[0]?.args[0] ?? "/var/run/nginx.pid"
    return {
      http,
      upstreams,
      pidFile,
      hasStreams: named(main, "stream").length > 0,
      isDaemon: named(main, "daemon")[0]?.args[0] !== "off",
      texts: reader.texts,
    }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    yield* process.write(`nginx: [emerg] ${error.message}\n`, 2)
    return undefined
  }
}

const handlerOf = ({ http, upstreams }: Configuration, port: number): HttpHandler =>
  function* (request, worker, remote_addr) {
    const { hostname, network } = worker.kernel
    const server_addr = network?.interfaces()[0]?.address.replace(/\/.*/, "") ?? "127.0.0.1"
    const state = new RequestState(http, port, request, {
      remote_addr,
      server_addr,
      hostname,
      server_protocol: "HTTP/1.1",
      nginx_version: versionOf(worker),
    })
    const response = yield* new Phases(worker, state, upstreams).respond()
    const more = state.expand('"$http_referer" "$http_user_agent" "$http_x_forwarded_for"').replaceAll('""', '"-"')
    if (state.setting("access_log") !== "off")
      yield* worker.write(`${accessLine(worker, remote_addr, request, response)} ${more}\n`)
    return response.status === 444 ? undefined : response
  }

/** One for each port. */
function startWorkers(process: Process, configuration: Configuration): ReadonlyArray<Process> {
  const listens = named(configuration.http, "server").flatMap(listensOf)
  return [...new Set(listens.map(({ port }) => port))].map((port) => {
    const listener = process.listen(
      port,
      listens.every((one) => one.port !== port || one.isLocal) ? "127.0.0.1" : undefined,
    )
    const worker = process.fork(function* (child) {
      yield* serveHttp(child, listener, handlerOf(configuration, port))
      return 0
    })
    worker.argv = ["nginx: worker process"]
    process.close(worker.adopt(listener))
    return worker
  })
}

function ifPossible(change: () => void): void {
  try {
    change()
  } catch (error) {
    if (!(error instanceof SystemError)) throw error
  }
}

/** HUP makes it read its configuration again; a wrong one changes nothing. */
function* supervise(process: Process, line: CommandLine, first: Configuration): Run<number> {
  let workers = startWorkers(process, first)
  ifPossible(() => process.files.write(process.path(first.pidFile), `${process.pid}\n`))
  process.argv = [master, ...process.argv]
  for (const signal of [signals.HUP, signals.INT, signals.QUIT, signals.TERM]) process.handlers.set(signal, "catch")
  for (;;) {
    while (process.pending.length === 0) yield* process.pause()
    const reloads = process.pending.shift() === signals.HUP
    const next = reloads ? yield* configure(process, line) : undefined
    if (next || !reloads) for (const worker of workers) process.kernel.exit(worker, 0)
    if (!reloads) {
      ifPossible(() => process.files.remove(process.path(first.pidFile)))
      return 0
    }
    if (next) workers = startWorkers(process, next)
  }
}

export function* nginx(process: Process, line: CommandLine): Run<number> {
  const { kernel } = process
  if (hasOption(line, "v", "V", "h")) return yield* fail(process, `nginx version: nginx/${versionOf(process)}`, 0)
  if (line.operands.length > 0) return yield* fail(process, `nginx: invalid option: "${line.operands[0]}"`)
  const configuration = yield* configure(process, line)
  if (hasOption(line, "t", "T")) {
    const file = `configuration file ${pathOf(process, line)}`
    if (configuration === undefined) return yield* fail(process, `nginx: ${file} test failed`)
    for (const [path, text] of hasOption(line, "T") ? configuration.texts : [])
      yield* process.write(`# configuration file ${path}:\n${text}\n`)
    return hasOption(line, "q")
      ? 0
      : yield* fail(process, `nginx: the ${file} syntax is ok\nnginx: ${file} test is successful`, 0)
  }
  const order = optionOf(line, "s")
  // A task may lack files that its real host has.
  if (configuration === undefined) {
    if (kernel.policy.isExact || order) return 1
    yield* process.write(
      "nginx: not simulated: the real task may have another configuration, so this one runs until it is stopped\n",
      2,
    )
    return yield* server(process, [])
  }
  if (order) {
    const running = kernel.processes.find(({ argv }) => argv[0] === master)
    if (!running)
      return yield* fail(process, 'nginx: [error] open() "/run/nginx.pid" failed (2: No such file or directory)')
    if (order !== "reopen") kernel.kill(process, running.pid, order === "reload" ? signals.HUP : signals.QUIT)
    return 0
  }
  if (configuration.hasStreams && kernel.policy.skipsGaps) kernel.hasUnknownPorts = true
  if (!kernel.policy.isExact || kernel.hasUnknownPorts) kernel.listen(true)
  if (!configuration.isDaemon) return yield* supervise(process, line, configuration)
  const ports = named(configuration.http, "server").flatMap(listensOf)
  const taken = kernel.listeningPorts.find(({ port }) => ports.some((wanted) => wanted.port === port))
  if (taken && kernel.policy.isExact) {
    const why = `bind() to 0.0.0.0:${taken.port} failed (98: Address already in use)`
    return yield* fail(process, `nginx: [emerg] ${why}\nnginx: [emerg] still could not bind()`)
  }
  process.fork((child) => supervise(child, line, configuration))
  return 0
}
