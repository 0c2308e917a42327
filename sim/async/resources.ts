import * as asyncHooks from "node:async_hooks"
import { isPassingOn } from "./files.ts"
import { currentZone, type Zone, type ZoneClock } from "./zone.ts"

/* Watches what zones start beside virtual timers and simulated sockets. Thread pool jobs are waited for, the rest is reported. */

/** Resources that do nothing by themselves. */
const passive =
  /^(HTTP(INCOMINGMESSAGE|CLIENTREQUEST)|FILEHANDLE|DIRHANDLE|KEYOBJECT|BLOBREADER|DNSCHANNEL|TCPWRAP|PIPEWRAP|TLSWRAP|JSSTREAM|HTTP2\w+)$/

/** Node's own resource types. Libraries make others, only to carry a context. */
const native: object = Reflect.get(asyncHooks, "asyncWrapProviders")

const descriptions: Readonly<Record<string, string>> = {
  PROCESSWRAP: "started a child process (cluster.command() gives one a real port)",
  WORKER: "started a worker thread",
  MESSAGEPORT: "opened a message port",
  TCPSERVERWRAP: "listened on a real port",
  UDPWRAP: "opened a UDP socket",
  GETADDRINFOREQWRAP: "looked up a DNS name",
  QUERYWRAP: "looked up a DNS name",
  FSEVENTWRAP: "watched a file",
}

const owners = new Map<number, ZoneClock>()

function beginJob({ clock }: Zone, id: number, type: string, isOver = (): boolean => false): void {
  clock.jobs.set(id, { type, isOver })
  owners.set(id, clock)
}

/**
 * Whether a WebSocket, of ws or of Node, is drawing the key of a handshake or the mask of a frame. The other end undoes
 * both, so they cannot change a run.
 */
const isDrawnByWs = (): boolean =>
  /node:internal\/crypto\/random.*\n.*([\\/]ws[\\/]lib[\\/](sender|websocket)\.js|generateMask .*undici)/.test(
    new Error().stack ?? "",
  )

function noteResource(zone: Zone, id: number, type: string, resource: object): void {
  if (/^(FSREQ|FILEHANDLECLOSEREQ)/.test(type)) {
    if (!isPassingOn()) zone.clock.files?.noteBypass()
    beginJob(zone, id, "files")
  } else if (type === "Immediate") beginJob(zone, id, "setImmediate", () => Reflect.get(resource, "_destroyed"))
  else if (type === "Timeout") {
    zone.clock.report("clock", "set a timer on the wall clock (import drydock/sim/async before the tool)")
  } else if (type === "RANDOMBYTESREQUEST") {
    if (!isDrawnByWs())
      zone.clock.report("random", "used random bytes that the seed does not decide, as from crypto.randomFill()")
  }
  // A job of node:crypto has `ondone` unless it is synchronous.
  else if (type.endsWith("REQUEST")) beginJob(zone, id, "crypto", () => !Reflect.get(resource, "ondone"))
  else if (type === "ZLIB") {
    // One resource serves a whole stream, and each write is a job.
    const write: (...args: Array<unknown>) => unknown = Reflect.get(resource, "write")
    Reflect.set(resource, "write", (...args: Array<unknown>) => {
      beginJob(zone, id, "zlib")
      return write.apply(resource, args)
    })
  } else if (type in native) zone.clock.report("outside", descriptions[type] ?? `used a real resource (${type})`)
  else if (!(resource instanceof asyncHooks.AsyncResource)) zone.clock.noteAddon?.(type)
}

const hook = asyncHooks.createHook({
  init(id, type, _, resource) {
    if (type === "PROMISE" || type === "TickObject") return
    const zone = currentZone()
    // A tool's handler for SIGTERM is common, and never runs in a test.
    if (zone && !passive.test(type) && type !== "SIGNALWRAP") noteResource(zone, id, type, resource)
  },
  before(id) {
    owners.get(id)?.jobs.delete(id)
    owners.delete(id)
  },
})

const watched = new Set<ZoneClock>()

export function watchResources(clock: ZoneClock): void {
  watched.add(clock)
  hook.enable()
}

/**
 * Stops watching a clock's zones. The hook slows down every promise of the process, so it is only on while a cluster is
 * open.
 */
export function unwatchResources(clock: ZoneClock): void {
  watched.delete(clock)
  for (const [id, owner] of owners) if (owner.jobs === clock.jobs) owners.delete(id)
  if (watched.size === 0) hook.disable()
}
