// The first phase of Paxos as an election, over TCP. The lowest node that hears a majority and no leader prepares a
// higher ballot, and leads once a majority has promised it. Each node calls the others on connections of its own.
import net from "node:net"
import type { ElectionNode, NodeStatus } from "../../../sim/chaos/index.ts"
import type { Protocol } from "../protocol.ts"
import { readLines } from "../transports.ts"

const bugs = [
  "promises one ballot twice",
  "does not save its promise",
  "never gives up a ballot",
  "does not reconnect after a refusal",
  "does not reconnect after a reset",
  "has no listener for errors of accepted sockets",
] as const

type Bug = (typeof bugs)[number]

interface Request {
  readonly prepare?: number
}

interface Reply {
  readonly highest: number
  readonly leads: boolean
  readonly promised?: number
}

const port = 2_888
const tick_ms = 100
const silence_ms = 300

function start({ id, peers, addresses, disk }: ElectionNode, bug: Bug | undefined): () => NodeStatus {
  const connections = new Map<string, net.Socket>()
  const lastReplies = new Map<string, Reply & { readonly at: number }>()
  let highest = disk.get<number>("highest") ?? 0
  let own: { readonly ballot: number; readonly since: number; readonly backers: Set<string> } | undefined

  const isMajority = (count: number): boolean => 2 * count > peers.length + 1
  const leads = (): boolean => own !== undefined && isMajority(own.backers.size)
  const write = (socket: net.Socket, message: Request | Reply): unknown => socket.write(`${JSON.stringify(message)}\n`)

  async function promise(ballot: number): Promise<void> {
    if (ballot > highest) own = undefined
    highest = ballot
    if (bug !== "does not save its promise") await disk.set("highest", ballot)
  }

  async function answer({ prepare = -1 }: Request): Promise<Reply> {
    const isNew = bug === "promises one ballot twice" ? prepare >= highest : prepare > highest
    if (isNew) await promise(prepare)
    return { highest, leads: leads(), ...(isNew && { promised: prepare }) }
  }

  function connect(peer: string): void {
    const socket = net.connect(port, addresses[peer], () => connections.set(peer, socket))
    let givesUp = false
    socket.on("error", ({ code }: NodeJS.ErrnoException) => {
      givesUp =
        bug === (code === "ECONNREFUSED" ? "does not reconnect after a refusal" : "does not reconnect after a reset")
    })
    socket.on("close", () => {
      connections.delete(peer)
      if (!givesUp) setTimeout(connect, tick_ms, peer)
    })
    readLines(socket, (line) => {
      const reply: Reply = JSON.parse(line)
      lastReplies.set(peer, { ...reply, at: performance.now() })
      if (own && reply.highest > own.ballot) own = undefined
      if (own && reply.promised === own.ballot) own.backers.add(peer)
    })
  }

  async function prepare(ballot: number): Promise<void> {
    const saved = promise(ballot)
    const attempt = { ballot, since: performance.now(), backers: new Set([id]) }
    own = attempt
    await saved
    if (own === attempt) for (const socket of connections.values()) write(socket, { prepare: ballot })
  }

  function tick(): void {
    const now = performance.now()
    const heard = [...lastReplies].filter(([, { at }]) => now - at < silence_ms)
    const hearsMajority = isMajority(heard.length + 1)
    const isOverdue = own !== undefined && now - own.since > silence_ms && bug !== "never gives up a ballot"
    if (leads() ? !hearsMajority : isOverdue) own = undefined

    const isNext = now > silence_ms && hearsMajority && heard.every(([peer, reply]) => peer > id && !reply.leads)
    if (isNext && own === undefined) void prepare(1 + Math.max(highest, ...heard.map(([, reply]) => reply.highest)))
    for (const socket of connections.values()) write(socket, {})
  }

  const server = net.createServer((socket) => {
    if (bug !== "has no listener for errors of accepted sockets") socket.on("error", () => {})
    readLines(socket, async (line) => write(socket, await answer(JSON.parse(line))))
  })
  server.listen(port)
  for (const peer of peers) setTimeout(connect, 20, peer)
  setInterval(tick, tick_ms)
  return () => ({ leads: leads(), term: own?.ballot ?? highest })
}

export const protocol: Protocol<Bug> = {
  bugs,
  election: (bug) => ({
    timeout_ms: silence_ms,
    checks: ["term", "recovery", "failover"],
    faults: ["default", "vanish"],
    start: (node) => start(node, bug),
  }),
}
