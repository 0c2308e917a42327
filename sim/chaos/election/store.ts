import type { ClientSocket, LockServer, LockStore } from "../../docker/lock-store.ts"
import type { NodeProcess, Surroundings } from "./process.ts"
import { storeAddress } from "./sockets/addresses.ts"
import type { Segment, Transmit } from "./sockets/socket.ts"
import { type Author, StoreKeys } from "./store-keys.ts"
import type { Exchange } from "./traffic.ts"

interface Connection {
  readonly client: NodeProcess
  readonly receive: (segment: Segment) => void
  /** The server's end, while it is open. */
  session: ((data: string) => void) | undefined
  socket?: ClientSocket
  /** What the server has written in this event. */
  output: string
  /** What the server has read since it last wrote. */
  readonly unanswered: Array<Exchange>
  /**
   * Whether the connection was reset. Replies that are still on their way are lost then, so the client cannot tell
   * whether its command has run.
   */
  isReset: boolean
}

const authorOf = (exchange: Exchange | undefined): Author | undefined =>
  exchange && { id: exchange.from, describe: exchange.describe }

/**
 * A simulated Redis or Postgres, and the TCP connections to it. Its host's kernel accepts and refuses connections, also
 * while the server is frozen or down.
 */
export class StoreHost {
  readonly #data: LockStore
  readonly #world: Surroundings
  readonly #open = new Set<Connection>()
  #running: { readonly process: NodeProcess; readonly accept: LockServer } | undefined
  /** The server's last process, whose clock goes on while it is down. */
  #clock: NodeProcess | undefined
  readonly #keys = new StoreKeys()
  #address: { readonly host: string; readonly port: number } | undefined

  constructor(data: LockStore, world: Surroundings) {
    this.#data = data
    this.#world = world
  }

  start(process: NodeProcess): void {
    const accept = this.#data.start({
      now: () => process.now,
      after: (delay_ms, act) => process.after(delay_ms, () => this.#serve(act)),
      notSimulated: (what) => this.#world.notSimulated(what),
    })
    this.#running = { process, accept }
    this.#clock = process
    this.#noteChanges({ id: "the store", describe: () => "it restarted" })
  }

  readKeys(): StoreKeys {
    this.#noteChanges()
    return this.#keys
  }

  #noteChanges(author?: Author): void {
    if (this.#clock === undefined) return
    const nameOf = (socket: ClientSocket) => [...this.#open].find((open) => open.socket === socket)?.client.id
    this.#keys.update(this.#data.contents(nameOf), this.#world.now, this.#clock, author)
  }

  /** The request that the server has just answered after a wait, as for a lock. */
  #resumedRequest(): Author | undefined {
    const exchange = [...this.#open].find(({ output }) => output !== "")?.unanswered.at(-1)
    return authorOf(exchange)
  }

  stop(): void {
    this.#running = undefined
    this.reset("store")
  }

  /** Drops the connections of a node, or with "store" all. The node learns of it when the network lets it. */
  reset(id: string): void {
    for (const connection of this.#open) {
      if (id === "store" || connection.client.id === id) this.#close(connection, "reset")
    }
  }

  /** Closes a dead process's connections as its kernel would, after what the process has written. */
  clientDied(client: NodeProcess, only?: Connection): void {
    const arrive = (): void => {
      for (const connection of this.#open)
        if (connection.client === client && connection === (only ?? connection)) this.#take(connection, "")
    }
    this.#world.post(client.id, "store", { json: "died", arrive })
  }

  connect(client: NodeProcess, host: string, port: number, receive: Connection["receive"]): Transmit {
    this.#checkAddress(host, port)
    const connection: Connection = { client, receive, session: undefined, output: "", unanswered: [], isReset: false }
    const opening = client.track("store", () => "connect")
    client.send("store", { json: "connect", arrive: () => this.#accept(connection, opening) })

    // A command may span writes, or name a statement that an earlier one has prepared.
    let stream = ""
    return (data) => {
      const from = stream.length
      stream += data
      const describe = (): string => this.#data.describeRequest(stream, from, from + data.length)
      const exchange = data ? client.track("store", describe) : undefined
      const arrive = (): void => this.#take(connection, data, exchange)
      client.send("store", { json: data ? JSON.stringify(data) : "end", arrive, exchange })
    }
  }

  /**
   * Checks that nodes use only one server address. Every address reaches the store, so two would make the independent
   * servers of a Redlock share their keys.
   */
  #checkAddress(given: string, port: number): void {
    const host = ["127.0.0.1", "::1", storeAddress].includes(given) ? "localhost" : given
    this.#address ??= { host, port }
    const first = this.#address
    if (first.host !== host || first.port !== port) {
      this.#world.notSimulated(`a second server (nodes connect to ${first.host}:${first.port} and ${host}:${port})`)
    }
  }

  #noteRead(connection: Connection, exchange: Exchange | undefined): void {
    if (exchange === undefined) return
    this.#world.traffic.noteRead(exchange, "request")
    connection.unanswered.push(exchange)
  }

  #accept(connection: Connection, opening: Exchange | undefined): void {
    this.#noteRead(connection, opening)
    connection.socket = {
      send(data) {
        connection.output += data
      },
      close: () => this.#close(connection, "end"),
    }
    connection.session = this.#running?.accept(connection.socket)
    if (connection.session) this.#open.add(connection)
    this.#send(connection, connection.session ? "accept" : "reset")
  }

  #take(connection: Connection, data: string, exchange?: Exchange): void {
    this.#running?.process.enter(() => {
      if (connection.session) this.#noteRead(connection, exchange)
      this.#serve(() => connection.session?.(data), authorOf(exchange))
    })
  }

  /** Runs the server's code, and flushes all connections: one command can cause replies to many clients. */
  #serve(act: () => void, author?: Author): void {
    act()
    this.#noteChanges(author ?? this.#resumedRequest())
    for (const connection of this.#open) this.#flush(connection)
  }

  #flush(connection: Connection): void {
    if (connection.output !== "") this.#send(connection, { data: connection.output })
    connection.output = ""
  }

  #close(connection: Connection, how: "end" | "reset"): void {
    if (!this.#open.delete(connection)) return
    connection.isReset = how === "reset"
    this.#flush(connection)
    // The end of a connection is no reply.
    connection.unanswered.length = 0
    this.#send(connection, how)
    connection.session?.("")
    connection.session = undefined
    this.#noteChanges({ id: connection.client.id, describe: () => "its connection ended" })
  }

  #send(connection: Connection, segment: Segment): void {
    const { client, receive } = connection
    const { traffic } = this.#world
    const answered = connection.unanswered.splice(0)
    for (const exchange of answered) traffic.noteReplied(exchange)
    const read = (): void => {
      for (const exchange of answered) traffic.noteRead(exchange, "reply")
      receive(segment)
    }

    const news = typeof segment === "string" ? undefined : { sentAt: this.#world.now, text: segment.data }
    const arrive = (): void => {
      // The host that has come back knows no such connection, and resets it.
      if (client.hasVanished) this.clientDied(client, connection)
      else if (typeof segment === "string" || !connection.isReset) client.enter(read, news)
    }
    const json = typeof segment === "string" ? segment : JSON.stringify(segment.data)
    this.#world.post("store", client.id, { json, arrive })
  }
}
