import { accessSync, constants, existsSync, mkdirSync, rmdirSync, statfsSync, statSync } from "node:fs"
import { connect, createServer } from "node:net"
import { dirname, join } from "node:path"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { reporting } from "../../core/unexpected.ts"
import { missingSqlite } from "../../raft/storage/sqlite/driver.ts"
import { objectAt } from "../api/http/json.ts"
import { missingSource } from "../engine/docker/files.ts"
import { mountTmpfs, releaseIfEmpty, taskFilesFolder } from "../engine/docker/files-folder.ts"
import { hostCommand } from "../network/driver/commands.ts"
import { smallConnectionTable } from "../network/driver/connection-limits.ts"
import { ingressBridge } from "../network/driver/ingress-network.ts"
import { hostFeatures, missingFeatures, missingForOverlay } from "../network/driver/support.ts"
import { dockerZone, hasFirewalld, zoneOf } from "../network/host/firewalld.ts"
import { tryNameNamespace } from "../network/names/namespace.ts"
import type { ApiHost } from "./api/listen.ts"
import { type DaemonConfig, type EngineChoice, type HostPort, showHostPort } from "./config.ts"
import { callEngine } from "./engine/engine-client.ts"
import { addressingBeside } from "./engine/swarm-mode.ts"
import { isDataDirHeld, makeFolder } from "./files/data-dir.ts"
import { systemAddress } from "./network/host-address.ts"

/** Result of one check: fine, a warning, or something missing that the daemon needs. */
export interface HostCheck {
  readonly verdict: "ok" | "warning" | "missing"
  readonly what: string
  /** What the operator can do about a warning or a missing requirement. */
  readonly fix?: string
}

const ok = (what: string): HostCheck => ({ verdict: "ok", what })
const warning = (what: string, fix: string): HostCheck => ({ verdict: "warning", what, fix })
const missing = (what: string, fix: string): HostCheck => ({ verdict: "missing", what, fix })

/**
 * Checks everything that a daemon with this configuration needs from its host. The only lasting change is that it
 * creates the data folder.
 */
export const checkHost = (config: DaemonConfig): Effect.Effect<ReadonlyArray<HostCheck>> =>
  Effect.map(
    Effect.all([
      checkEngine(config.engine),
      Effect.sync(() => checkDataDir(config.dataDir)),
      Effect.sync(checkSqlite),
      checkMounts(config),
      checkListeners(config),
      Effect.sync(() => checkAddress(config.advertiseAddr)),
      Effect.sync(checkClock),
      config.engine.type === "simulated" ? Effect.succeed([]) : checkNetworks,
      config.engine.type === "simulated" ? Effect.succeed([]) : checkFirewalld,
    ]),
    (findings) => findings.flat(),
  )

const oldestEngine = [20, 10] as const

const checkEngine = (engine: EngineChoice): Effect.Effect<ReadonlyArray<HostCheck>> => {
  if (engine.type === "simulated") return Effect.succeed([ok("the engine is simulated")])
  const { socketPath } = engine
  return Effect.match(
    Effect.timeout(
      Effect.all([callEngine(engine, { path: "/version" }), callEngine(engine, { path: "/info" })]),
      "10 seconds",
    ),
    {
      onFailure: (error) => [
        missing(
          `no engine answers at unix://${socketPath}: ${error.message ?? "it took more than 10 seconds"}`,
          existsSync(socketPath)
            ? "start dockerd (systemctl start docker), or run this as root or in the group docker"
            : "install Docker and start dockerd, or specify its socket with --engine unix:///path",
        ),
      ],
      onSuccess: ([version, info]) => [...engineVersion(objectAt(version)), ...engineState(objectAt(info))],
    },
  )
}

function engineVersion({ Version, ApiVersion }: Readonly<Record<string, unknown>>): ReadonlyArray<HostCheck> {
  const text = String(Version)
  const [major = 0, minor = 0] = text.split(".").map((part) => Number.parseInt(part, 10))
  const [oldMajor, oldMinor] = oldestEngine
  const old = major < oldMajor || (major === oldMajor && minor < oldMinor)
  return [
    old
      ? warning(
          `the engine is ${text}: older than any tested version`,
          `upgrade it to ${oldMajor}.${oldMinor} or newer`,
        )
      : ok(`the engine is ${text}, API ${String(ApiVersion)}`),
  ]
}

function engineState(info: Readonly<Record<string, unknown>>): ReadonlyArray<HostCheck> {
  const state = objectAt(info, "Swarm").LocalNodeState
  const found = [
    state === undefined || state === "inactive" || state === ""
      ? ok("the engine's own swarm mode is off")
      : warning(
          `the engine's own swarm mode is ${String(state)}: Drydock uses other ports and addresses, and does not see its services`,
          "move them with 'drydock migrate', or remove them: docker swarm leave --force",
        ),
  ]
  if (info.IPv4Forwarding === false) {
    found.push(
      missing("the host does not forward IPv4: published ports will not work", "sysctl -w net.ipv4.ip_forward=1"),
    )
  }
  if (info.BridgeNfIptables === false) {
    found.push(warning("bridged traffic bypasses the firewall", "modprobe br_netfilter"))
  }
  // The driver is "iptables" or "nftables+firewalld", for example. Engines before API 1.49 report none, and only
  // support iptables.
  const { Driver } = objectAt(info, "FirewallBackend")
  const program = String(Driver).startsWith("nftables") ? "nft" : "iptables"
  if (!["/usr/sbin", "/sbin", "/usr/bin", "/bin"].some((folder) => existsSync(`${folder}/${program}`))) {
    const fix = `install ${program === "nft" ? "nftables" : program}`
    found.push(warning(`${program} is not installed: the engine may not be able to publish ports`, fix))
  }
  return found
}

const freeBytes_min = 1024 ** 3

function checkDataDir(path: string): ReadonlyArray<HostCheck> {
  try {
    makeFolder(path)
    accessSync(path, constants.R_OK | constants.W_OK | constants.X_OK)
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    return [
      missing(`the data directory ${path} is not writable: ${why}`, "choose another --data-dir, or run this as root"),
    ]
  }
  const { bavail, bsize } = statfsSync(path)
  const free = bavail * bsize
  const shown = `${(free / 1024 ** 3).toFixed(1)} GiB`
  return [
    free < freeBytes_min
      ? warning(`only ${shown} free under ${path}`, "free some space: a manager with a full disk accepts no writes")
      : ok(`the data directory ${path} is writable, ${shown} free`),
  ]
}

/**
 * Checks that the engine sees what this process mounts, which it must for the files of secrets. The engine is asked to
 * create a container from an image that cannot exist, and checks the mounts first.
 */
export const checkMounts: (config: DaemonConfig) => Effect.Effect<ReadonlyArray<HostCheck>> = Effect.fnUntraced(
  function* ({ engine, dataDir }) {
    if (engine.type === "simulated" || !existsSync(dataDir)) return []

    const folder = `${taskFilesFolder(dataDir)}-check-${process.pid}`
    yield* Effect.promise(() =>
      mountTmpfs(folder).catch(reporting("cannot mount a tmpfs", "EACCES", /superuser|only root|permission denied/i)),
    )
    const Source = join(folder, "probe")
    if (Result.isFailure(Result.try(() => mkdirSync(Source)))) return []

    const body = {
      Image: `sha256:${"0".repeat(64)}`,
      HostConfig: { Mounts: [{ Type: "bind", Source, Target: "/probe" }] },
    }
    const asked = callEngine(engine, { method: "POST", path: "/containers/create", body })
    const answer = yield* Effect.result(Effect.timeout(asked, "10 seconds"))
    rmdirSync(Source)
    yield* Effect.promise(() => releaseIfEmpty(folder))

    if (Result.isSuccess(answer) || !answer.failure.message?.includes(missingSource)) return []
    return [
      missing(
        `the engine does not see what is mounted under ${dirname(folder)}: no task with a secret or config can start`,
        "run the daemon in the engine's mount namespace: in no container, and without PrivateTmp, PrivateMounts or ProtectSystem in its unit",
      ),
    ]
  },
)

const checkListeners: (config: DaemonConfig) => Effect.Effect<ReadonlyArray<HostCheck>> = Effect.fnUntraced(
  function* (config) {
    if (yield* isDataDirHeld(config.dataDir))
      return [ok("the daemon is running, so its ports and sockets are not checked")]
    const nodePort = yield* checkNodePort(config)
    const apiHosts = yield* Effect.forEach(config.apiHosts, checkApiHost)
    const metrics = config.metrics ? yield* checkPort("metrics", config.metrics) : []
    return [...nodePort, ...apiHosts.flat(), ...metrics]
  },
)

const checkNodePort = Effect.fnUntraced(function* ({ engine, listenAddr }: DaemonConfig) {
  const free = engine.type === "docker" && listenAddr.port === 2377 ? yield* addressingBeside(engine) : undefined
  return yield* checkPort("other nodes", { ...listenAddr, port: free?.port ?? listenAddr.port })
})

function checkSqlite(): ReadonlyArray<HostCheck> {
  const lacking = missingSqlite()
  if (lacking === undefined) return [ok("SQLite is there")]
  return [warning(`${lacking.message}: this host can be a worker, but not a manager`, lacking.remedy)]
}

const checkPort = (purpose: string, { host, port }: HostPort): Effect.Effect<ReadonlyArray<HostCheck>> =>
  Effect.callback((resume) => {
    const where = showHostPort({ host, port })
    const probe = createServer()
    probe.on("error", (error: NodeJS.ErrnoException) => {
      const why = error.code === "EADDRINUSE" ? "address already in use" : error.message
      resume(
        Effect.succeed([
          missing(
            `cannot listen for ${purpose} on ${where}: ${why}`,
            `stop it (ss -ltnp 'sport = :${port}'), or choose another address`,
          ),
        ]),
      )
    })
    probe.listen(port, host, () => probe.close(() => resume(Effect.succeed([ok(`${where} is free for ${purpose}`)]))))
  })

const checkApiHost = (host: ApiHost): Effect.Effect<ReadonlyArray<HostCheck>> => {
  if (host.type === "tcp") return checkPort("clients", host)
  const { path } = host
  if (!existsSync(path)) return Effect.succeed([ok(`unix://${path} is free for clients`)])
  if (!statSync(path).isSocket())
    return Effect.succeed([missing(`${path} exists and is not a socket`, "move it, or choose another --host")])

  return Effect.callback((resume) => {
    const done = (finding: HostCheck) => resume(Effect.succeed([finding]))
    const probe = connect(path)
    probe.on("connect", () => {
      probe.destroy()
      done(missing(`another process listens on unix://${path}`, "stop it, or choose another --host"))
    })
    probe.on("error", ({ code, message }: NodeJS.ErrnoException) => {
      if (code === "ECONNREFUSED") done(ok(`unix://${path} is a stale socket, and will be replaced`))
      else done(missing(`cannot use unix://${path}: ${message}`, "run as its owner, or choose another --host"))
    })
  })
}

function checkAddress(advertised: string | undefined): ReadonlyArray<HostCheck> {
  if (advertised !== undefined) return [ok(`other nodes reach this one at ${advertised}`)]
  const address = systemAddress()
  return [
    Result.isSuccess(address)
      ? ok(`other nodes reach this one at ${address.success}`)
      : warning(address.failure.message, "pass --advertise-addr to this daemon, or to docker swarm init and join"),
  ]
}

const checkNetworks: Effect.Effect<ReadonlyArray<HostCheck>> = Effect.suspend(() => {
  const why = missingForOverlay()
  if (why !== undefined) {
    const what = `overlay networks cannot reach other hosts, and published ports hide the client's address: this host lacks ${why.missing}`
    return Effect.succeed([warning(what, why.fix)])
  }
  const fine = [
    ok("networks can span hosts, and published ports keep the client's address"),
    ...[...missingFeatures(hostFeatures()), ...smallConnectionTable()].map(({ what, fix }) => warning(what, fix)),
  ]
  return Effect.match(tryNameNamespace, {
    onSuccess: () => [...fine, ok("containers can find services by name")],
    onFailure: ({ command, message }) => [
      ...fine,
      warning(
        `service discovery may not work: ${command}: ${message}`,
        "upgrade iproute2 and the kernel (4.20 or newer), and allow the daemon to create network namespaces",
      ),
    ],
  })
})

const checkFirewalld: Effect.Effect<ReadonlyArray<HostCheck>> = Effect.gen(function* () {
  if (!(yield* hasFirewalld)) return []
  const zone = (yield* zoneOf(ingressBridge)) ?? dockerZone
  const zones = yield* hostCommand("firewall-cmd", ["--get-zones"])
  if (!zones.split(/\s+/).includes(zone))
    return [
      warning(
        `firewalld runs, and has no zone ${zone}: published ports may hang between nodes`,
        `restart Docker, which creates that zone, or put ${ingressBridge} into a zone that forwards its packets`,
      ),
    ]
  const place = zone === dockerZone ? `the daemon keeps ${ingressBridge} in` : `${ingressBridge} stays in`
  return [ok(`firewalld runs: ${place} the zone ${zone}. Open TCP port 2377 and UDP port 4789 for other nodes`)]
}).pipe(
  Effect.catch(({ message }) =>
    Effect.succeed([warning(`cannot ask firewalld: ${message}`, "check it with 'firewall-cmd --state'")]),
  ),
)

/** The earliest plausible time. A clock that was never set makes every certificate invalid. */
const earliestClock = Date.parse("2026-01-01T00:00:00Z")

function checkClock(): ReadonlyArray<HostCheck> {
  const now = new Date()
  return [
    now.getTime() < earliestClock
      ? missing(`the clock says ${now.toISOString()}`, "set it, and keep it in sync with chrony or systemd-timesyncd")
      : ok(`the clock says ${now.toISOString()}`),
  ]
}
