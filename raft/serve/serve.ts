import { mkdirSync } from "node:fs"
import { join } from "node:path"
import { type AnyMachine, checkMachine } from "../machine/definition.ts"
import { Driver, type Platform } from "../machine/driver.ts"
import { checkOptions, checkPositive } from "../machine/options.ts"
import { defaultSessionLimits, type SessionLimits } from "../machine/replica.ts"
import { defaultLimits, defaultTiming, type Limits, type Timing } from "../settings.ts"
import type { RaftStatus } from "../status.ts"
import { SqliteLogStorage, StorageError } from "../storage/sqlite.ts"
import type { MemberId, Save } from "../types.ts"
import { checkProtected, checkSecret, hostName, type Members, memberPath, parseMembers } from "./addresses.ts"
import { Link } from "./link.ts"
import { listen } from "./listener.ts"

/** The certificate of a member with a `wss://` address, in PEM. */
export interface TlsOptions {
  /** The certificate, which must name the host of the member's address. */
  readonly cert: string | Uint8Array
  /** The certificate's private key. */
  readonly key: string | Uint8Array
  /** The authority that signed the other members' certificates. Default: those that Node trusts. */
  readonly ca?: string | Uint8Array
}

/** Options of `serve`. */
export interface ServeOptions {
  /** This member's ID, a key of `members`. */
  readonly id: MemberId
  /** All members, this one included. The IDs are the same for every member and at every start. */
  readonly members: Members
  /** Where this member keeps its database, `member-ID.db`. It is created if it is missing. */
  readonly folder: string
  /** The secret that members and clients must present, at least 16 characters. Required beyond loopback. */
  readonly secret?: string
  /** A second secret, which admits clients but not members. */
  readonly clientSecret?: string
  /**
   * This member's certificate and key. Required if this member's address is `wss://`, as it must be beyond loopback.
   */
  readonly tls?: TlsOptions
  /** The address to listen on, such as "0.0.0.0". Default: the host of this member's address. */
  readonly host?: string
  /** When sessions expire. */
  readonly sessions?: Partial<SessionLimits>
  /** Raft's timeouts. */
  readonly timing?: Partial<Timing>
  /** Raft's limits, such as how often it takes a snapshot. */
  readonly limits?: Partial<Limits>
}

/** A running member. */
export interface MachineServer {
  /** The member's role, term and leader, and the indexes of its log. */
  status(): RaftStatus
  /** Why the member cannot connect to other members, write to its disk or vote, in sentences. Empty if all is well. */
  problems(): ReadonlyArray<string>
  /** Stops the member, and closes its port and its database. */
  close(): Promise<void>
  /** Resolves after `close`. Rejects if the member stops on an error, which ends the process unless you handle it. */
  readonly closed: Promise<void>
}

const recoveringProblem =
  "this member started with an empty folder and is recovering: it waits for a first election, or for a leader that the others have elected"

/**
 * Runs one member of a machine's group, with its log in SQLite. Resolves when it listens.
 *
 * @example
 * const server = await serve(counter, { id: 1, members: { 1: "ws://127.0.0.1:7101" }, folder: "data" })
 */
export async function serve(machine: AnyMachine, options: ServeOptions): Promise<MachineServer> {
  checkMachine("serve", machine)
  const { urls, host, port } = checkServeOptions(options)
  const { id, folder, secret, clientSecret, tls } = options
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const storage = new SqliteLogStorage(join(folder, `member-${id}.db`))
  const links = new Map<MemberId, Link>()
  for (const [to, url] of urls) {
    if (to !== id) links.set(to, new Link({ url: new URL(memberPath(to, id), url), secret, ca: tls?.ca }))
  }

  let timer: NodeJS.Timeout | undefined
  let diskProblem: string | undefined
  let driver: Driver
  let closePort: (() => Promise<void>) | undefined
  let stopping: Promise<void> | undefined
  let settle: (end: Promise<void>) => void = () => {}
  const closed = new Promise<void>((resolve) => {
    settle = resolve
  })

  function stop(): Promise<void> {
    if (stopping) return stopping
    stopping = closePort?.() ?? Promise.resolve()
    clearTimeout(timer)
    for (const link of links.values()) link.close()
    storage.close()
    return stopping
  }

  /**
   * Runs `act`, and stops the member if it throws. After an error in the middle of a step, its state may differ from
   * that of the others.
   */
  function guard(act: () => void): void {
    if (stopping) return
    try {
      act()
    } catch (error) {
      settle(stop().then(() => Promise.reject(error)))
    }
  }

  function write(saves: ReadonlyArray<Save>): boolean {
    try {
      storage.saveAll(saves)
      diskProblem = undefined
    } catch (error) {
      if (!(error instanceof StorageError)) throw error
      diskProblem = error.message
    }
    return diskProblem === undefined
  }

  const now = (): number => Math.floor(performance.now())
  const platform: Platform = {
    now,
    wallClock: Date.now,
    random: Math.random,
    wakeAt(at) {
      clearTimeout(timer)
      if (at !== undefined) timer = setTimeout(() => guard(() => driver.wake()), Math.max(0, at - now()))
    },
    send: (to, frame) => links.get(to)?.send(frame),
    load: () => storage.load(),
    save: (saves, done) => setImmediate(() => guard(() => done(write(saves)))),
  }

  try {
    driver = new Driver(machine, { ...options, voters: [...urls.keys()] }, platform)
    closePort = await listen({
      id,
      peers: [...links.keys()],
      host,
      port,
      secret,
      clientSecret,
      tls,
      receive: (from, frame) => guard(() => driver.receive(from, frame)),
      request: (question, respond) => guard(() => driver.request(question, respond)),
    })
    driver.wake()
  } catch (error) {
    await stop()
    throw error
  }
  return {
    status: () => driver.status(),
    problems: () => [
      ...[...links].flatMap(([to, { problem }]) => (problem ? [`member ${to}: ${problem}`] : [])),
      ...(diskProblem ? [diskProblem] : []),
      ...(driver.status().recovering ? [recoveringProblem] : []),
    ],
    close() {
      settle(stop())
      return stop()
    },
    closed,
  }
}

export function checkServeOptions(options: ServeOptions): {
  readonly urls: ReadonlyMap<MemberId, URL>
  readonly host: string
  readonly port: number
} {
  const known = ["id", "members", "folder", "secret", "clientSecret", "tls", "host", "sessions", "timing", "limits"]
  checkOptions("serve", options, known)
  const { id, folder, secret, clientSecret, tls, sessions = {} } = options
  checkSecret("secret", secret)
  checkSecret("clientSecret", clientSecret)
  if (clientSecret !== undefined && secret === undefined)
    throw new TypeError("clientSecret needs the option secret too")
  const urls = parseMembers(options.members, secret)
  checkPositive("id", id)
  const own = urls.get(id)
  if (own === undefined) throw new TypeError(`members has no address for this member's ID, ${id}`)
  if (typeof folder !== "string" || folder === "") throw new TypeError("serve needs a folder for the member's database")

  const isEncrypted = own.protocol === "wss:"
  if (tls !== undefined) checkOptions("tls", tls, ["cert", "key", "ca"])
  if (isEncrypted && !(tls?.cert && tls.key))
    throw new TypeError(`${own.origin} needs the option tls, with cert and key`)
  if (!isEncrypted && tls) throw new TypeError(`with the option tls, this member's address must start with wss://`)
  const host = options.host ?? hostName(own)
  checkProtected(host, isEncrypted, secret)

  checkOptions("sessions", sessions, Object.keys(defaultSessionLimits))
  for (const [name, value] of Object.entries(sessions)) checkPositive(`sessions.${name}`, value)
  checkOptions("timing", options.timing ?? {}, Object.keys(defaultTiming))
  checkOptions("limits", options.limits ?? {}, Object.keys(defaultLimits))
  return { urls, host, port: Number(own.port || (isEncrypted ? 443 : 80)) }
}
