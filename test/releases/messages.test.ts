import { readFileSync } from "node:fs"
import type { IncomingMessage } from "node:http"
import { createServer } from "node:https"
import type { AddressInfo } from "node:net"
import { afterEach, describe, expect, it } from "vitest"
import { WebSocket, WebSocketServer } from "ws"
import { releaseLabel } from "../../core/model/features.ts"
import type { NodeProblem } from "../../core/model/node.ts"
import { decodeChangeSet, encodeChangeSet } from "../../core/store/change.ts"
import { drydockVersion } from "../../core/version.ts"
import type { AgentMessage } from "../../nodes/protocol/dispatcher.ts"
import type { Envelope } from "../../nodes/protocol/envelope.ts"
import { decodeEnvelope } from "../../nodes/transport/codec/envelope.ts"
import { decodeFrame, encodeFrame } from "../../nodes/transport/codec/frame.ts"
import { wireLimits } from "../../nodes/transport/limits.ts"
import { type Dialect, dialectOf } from "../../nodes/transport/older-nodes/dialect.ts"
import { checksum, type Entry } from "../../raft/index.ts"
import { credentials, newRoot } from "../nodes/transport/authority.ts"
import { type LiveNode, liveNode } from "../nodes/transport/live-node.ts"
import { eventually } from "../support/eventually.ts"

/** What nodes of each release say, as their own code has written it, by a name of its own. */
const messagesOf = (release: string): Readonly<Record<string, string>> =>
  JSON.parse(readFileSync(`test/releases/${release}/messages.json`, "utf8"))

const instanceId = "00112233aabbccdd"
const hellos: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "0.1.0": { "x-drydock-life": instanceId },
  "0.2.0": { "x-drydock-instance": instanceId },
  "0.3.0": { "x-drydock-instance": instanceId, "x-drydock-life": instanceId, "x-drydock-release": "0.3.0" },
  "0.4.0": {
    "x-drydock-instance": instanceId,
    "x-drydock-life": instanceId,
    "x-drydock-release": "0.4.0",
    "x-drydock-format": "3",
  },
  "0.5.0": {
    "x-drydock-instance": instanceId,
    "x-drydock-life": instanceId,
    "x-drydock-release": "0.5.0",
    "x-drydock-format": "4",
  },
  "0.6.0": {
    "x-drydock-instance": instanceId,
    "x-drydock-life": instanceId,
    "x-drydock-release": "0.6.0",
    "x-drydock-format": "4",
  },
  "0.7.0": {
    "x-drydock-instance": instanceId,
    "x-drydock-life": instanceId,
    "x-drydock-release": "0.7.0",
    "x-drydock-format": "4",
  },
  "0.8.0": {
    "x-drydock-instance": instanceId,
    "x-drydock-life": instanceId,
    "x-drydock-release": "0.8.0",
    "x-drydock-format": "5",
  },
  "0.9.0": {
    "x-drydock-instance": instanceId,
    "x-drydock-life": instanceId,
    "x-drydock-release": "0.9.0",
    "x-drydock-format": "5",
  },
  "0.10.0": {
    "x-drydock-instance": instanceId,
    "x-drydock-life": instanceId,
    "x-drydock-release": "0.10.0",
    "x-drydock-format": "5",
  },
  "0.11.0": {
    "x-drydock-instance": instanceId,
    "x-drydock-life": instanceId,
    "x-drydock-release": "0.11.0",
    "x-drydock-format": "5",
  },
}
const releases = Object.keys(hellos)

/** What a node of today takes a recorded message for. */
function heard(
  release: string,
  name: string,
  dialect: Dialect | undefined = dialectOf(release),
): ReadonlyArray<Envelope> {
  const envelope = decodeEnvelope(
    Buffer.from(messagesOf(release)[name] ?? "", "base64"),
    wireLimits.managerEnvelope_bytes,
  )
  if (envelope === undefined) throw new Error(`${name} of ${release} is not understood`)
  return dialect?.receive(envelope) ?? [envelope]
}

const running: Array<() => unknown> = []
afterEach(async () => {
  for (const end of running.splice(0).reverse()) await end()
})

const start = async (root: Awaited<ReturnType<typeof newRoot>>): Promise<LiveNode> => {
  const node = await liveNode({ id: "m1", role: "manager", credentials: await credentials(root, "m1") })
  running.push(() => node.stop())
  return node
}

/** A manager "m2" that answers requests for links with these headers. Returns its address. `received`: told each frame. */
async function listen(
  root: Awaited<ReturnType<typeof newRoot>>,
  protocol: string,
  hello: Readonly<Record<string, string>>,
  received: (frame: Uint8Array) => void = () => {},
) {
  const { certificate, key, trust } = await credentials(root, "m2")
  const server = createServer({ cert: certificate, key, ca: trust, requestCert: true })
  const sockets = new WebSocketServer({ noServer: true })
  const lines = Object.entries(hello).map((header) => header.join(": "))
  sockets.on("headers", (headers) => headers.push(...lines))
  const opened = (socket: WebSocket) => socket.on("message", (data) => Buffer.isBuffer(data) && received(data))
  server.on("upgrade", (request, socket, head) => {
    if (request.headers["sec-websocket-protocol"] === protocol) sockets.handleUpgrade(request, socket, head, opened)
    else socket.end(["HTTP/1.1 426 Upgrade Required", "Connection: close", ...lines, "", ""].join("\r\n"))
  })
  await new Promise<void>((resolve) => {
    server.listen(0, "127.0.0.1", resolve)
  })
  running.push(
    () => server.close(),
    () => server.closeAllConnections(),
  )
  // An address is of type AddressInfo for whatever listens on a port.
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

describe("a node of a later release that speaks another protocol", () => {
  const hello = { "x-drydock-instance": instanceId, "x-drydock-release": "9.1.0" }

  it("refuses a link, and the reason names both releases and the fix", async () => {
    const root = await newRoot()
    const node = await start(root)
    node.links.setAddress("m2", await listen(root, "drydock.9", hello))
    node.links.send("m2", { kind: "join", member: 1, addr: "10.0.0.1:2377" })
    await eventually("it is refused", () => node.seen.reasons.length > 0)
    expect(node.seen.reasons[0]).toContain(`it runs Drydock 9.1.0, this is Drydock ${drydockVersion}`)
    expect(node.seen.reasons[0]).toContain("upgrade the older one")
  })

  it("is refused, and told the release of this node", async () => {
    const root = await newRoot()
    const node = await start(root)
    const { certificate, key, trust } = await credentials(root, "w1", { role: "worker" })
    const tls = { cert: certificate, key, ca: trust, servername: "m1" }
    const ws = new WebSocket(`wss://${node.address}/link`, "drydock.9", { ...tls, headers: hello })
    const answer = await new Promise<IncomingMessage>((resolve) => {
      ws.once("unexpected-response", (_, response) => resolve(response))
    })
    answer.destroy()
    expect([answer.statusCode, answer.headers["x-drydock-release"]]).toEqual([426, drydockVersion])
  })
})

describe.each(releases)("a node of %s", (release) => {
  it("has all its recorded messages understood", () => {
    for (const name of Object.keys(messagesOf(release))) heard(release, name)
    const [admit] = heard(release, "admit")
    expect(admit).toMatchObject({ request: { op: "node.admit", joinId: "attempt-1234567890" } })
    const [append] = heard(release, "append")
    const entries = append?.kind === "raft" && append.message.type === "append" ? append.message.entries : []
    expect(entries.flatMap(({ data }) => decodeChangeSet(data))).toMatchObject([
      { table: "nodes", object: { JoinID: "attempt-1234567890" } },
      { table: "requests", object: { Body: { ID: "s1" } } },
    ])
  })

  it("gets a link when it dials, and its release is known to the manager with which it registers", async () => {
    const root = await newRoot()
    const node = await start(root)
    const { certificate, key, trust } = await credentials(root, "w1", { role: "worker" })
    const tls = { cert: certificate, key, ca: trust, servername: "m1" }
    const ws = new WebSocket(`wss://${node.address}/link`, "drydock.1", { ...tls, headers: hellos[release] })
    running.push(() => ws.terminate())
    const body = Buffer.from(messagesOf(release).register ?? "", "base64")
    ws.once("open", () => ws.send(encodeFrame({ type: "envelope", body })))
    const answer = new Promise<unknown>((resolve, reject) => {
      const name = Object.keys(hellos[release] ?? {})[0] ?? ""
      ws.once("upgrade", ({ headers }) => resolve(headers[name]))
      ws.once("error", reject)
    })
    expect(await answer).toBe(node.links.instanceId)
    await eventually("it registers", () => node.seen.envelopes.length > 0)
    expect(node.seen.envelopes[0]).toMatchObject({
      envelope: { message: { description: { Engine: { Labels: { [releaseLabel]: release } } } } },
    })
  })

  it("gets a link when it is dialled", async () => {
    const root = await newRoot()
    const node = await start(root)
    node.links.setAddress("m2", await listen(root, "drydock.1", hellos[release] ?? {}))
    node.links.send("m2", { kind: "join", member: 1, addr: "10.0.0.1:2377" })
    await eventually("there is a link", () => node.links.peers().some(({ id }) => id === "m2"))
  })

  it("learns as a leader which release a node runs that registers", async () => {
    const root = await newRoot()
    const node = await start(root)
    const told: Array<Envelope | undefined> = []
    const received = (bytes: Uint8Array): void => {
      const frame = decodeFrame(bytes)
      if (frame?.type === "envelope") told.push(decodeEnvelope(frame.body, wireLimits.managerEnvelope_bytes))
    }
    node.links.setAddress("m2", await listen(root, "drydock.1", hellos[release] ?? {}, received))
    const [register] = heard(release, "register")
    if (register) node.links.send("m2", register)
    await eventually("it is told", () => told.length > 0)
    expect(told).toMatchObject([
      { message: { description: { Engine: { Labels: { [releaseLabel]: drydockVersion } } } } },
    ])
  })
})

describe("a node of 0.1.0", () => {
  const meta = { Version: { Index: 3 }, CreatedAt: "", UpdatedAt: "" }
  const entryOf = (data: Uint8Array): Entry => ({ index: 8, term: 3, kind: "command", data })
  const append = (entries: ReadonlyArray<Entry>): Envelope => ({
    kind: "raft",
    member: 1,
    message: { type: "append", term: 3, prevIndex: 7, prevTerm: 3, commit: 7, entries },
  })
  it("gets log entries in the format that it writes itself", () => {
    const [heardAppend] = heard("0.1.0", "append")
    const stored =
      heardAppend?.kind === "raft" && heardAppend.message.type === "append" ? heardAppend.message : undefined
    const [entry] = stored?.entries ?? []
    if (heardAppend?.kind !== "raft" || stored === undefined || entry === undefined) throw new Error("no entry")
    const today = { ...entry, data: encodeChangeSet(decodeChangeSet(entry.data)) }
    const sent = dialectOf("0.1.0")?.send({ ...heardAppend, message: { ...stored, entries: [today] } })
    const changes = (data: Uint8Array | undefined) => JSON.parse(Buffer.from(data ?? []).toString())
    const [again] = typeof sent === "object" ? sent : []
    const sentEntries = again?.kind === "raft" && again.message.type === "append" ? again.message.entries : []
    expect(changes(sentEntries[0]?.data)).toEqual(changes(entry.data))
  })

  it("gets a snapshot in its own format, if that fits into one message", () => {
    const record = { op: "put", table: "requests", object: { ID: "r1", Body: null, ...meta } } as const
    const data = Buffer.concat([Buffer.alloc(8, 1), encodeChangeSet([record])])
    const configuration = { voters: [1], outgoing: [], learners: [], joining: [], demoted: [], removed: [] }
    const snapshot = { index: 9, term: 3, configuration, checksum: checksum(data) }
    const piece = { type: "snapshot", term: 3, snapshot, size: data.length, offset: 0, data, checksum: 0 } as const
    const [sent] = dialectOf("0.1.0")?.send({ kind: "raft", member: 1, message: piece }) ?? []
    const message = typeof sent === "object" && sent.kind === "raft" ? sent.message : undefined
    if (message?.type !== "snapshot") throw new Error("no snapshot")
    expect(Buffer.from(message.data).toString("utf8", 8)).toContain('"table":"answers"')
    expect(message.size).toBe(message.data.length)
    expect([message.checksum, message.snapshot.checksum]).toEqual([checksum(message.data), checksum(message.data)])
    const large = { ...piece, size: data.length + 1 }
    expect(dialectOf("0.1.0")?.send({ kind: "raft", member: 1, message: large })).toMatch(/snapshot/)
  })

  it("is not sent reports of disks before 0.7.0: it would close the link", () => {
    const report = { kind: "disk", disk: { State: "full" } } as const
    for (const release of ["0.1.0", "0.4.0", "0.6.0"]) expect(dialectOf(release)?.send(report)).toEqual([])
    expect(dialectOf("0.7.0")?.send(report)).toEqual([report])
  })

  it("is not told of a lack of CPU before 0.8.0, but of the other problems", () => {
    const taken = { Type: "port-taken", Subject: "80/tcp" } as const
    const beat = (...problems: ReadonlyArray<NodeProblem>): Envelope => ({
      kind: "agent",
      message: { type: "heartbeat", session: "s", problems },
    })
    expect(dialectOf("0.7.0")?.send(beat({ Type: "lacks-cpu", Subject: "cpu" }, taken))).toEqual([beat(taken)])
    expect(dialectOf("0.8.0")).toBeUndefined()
  })

  it("is not sent entries that it cannot store, which it would crash on or lose", () => {
    const attachment = { ID: "c1", NodeID: "n1", Names: ["db"], NetworksAttachments: [], ...meta }
    const data = encodeChangeSet([{ op: "put", table: "attachments", object: attachment }])
    expect(dialectOf("0.1.0")?.send(append([entryOf(data)]))).toMatch(/standalone containers/)
  })

  it("gets entries unchanged that are the same in both formats", () => {
    const text = encodeChangeSet([{ op: "delete", table: "tasks", id: "t1" }])
    const entries = [entryOf(text), { index: 9, term: 3, kind: "configuration" as const, data: Buffer.from("{}") }]
    expect(dialectOf("0.1.0")?.send(append(entries))).toEqual([append(entries)])
  })

  const session = "s1"
  const say = (dialect: Dialect | undefined, message: AgentMessage) => dialect?.send({ kind: "agent", message })

  it("is not sent agent messages that it does not know as leader: it would close the link", () => {
    const dialect = dialectOf("0.1.0")
    expect(say(dialect, { type: "draining", session, tasks: ["t1"] })).toEqual([])
    expect(say(dialect, { type: "attachments", session, batch: 1, put: [], drop: [] })).toEqual([])
    const ack = { type: "leave-ack" } as const
    const drained = { type: "drained", session, tasks: ["t1"] } as const
    expect(dialect?.receive({ kind: "dispatch", message: ack })).toMatchObject([{ message: ack }, { message: drained }])
    expect(dialect?.receive({ kind: "dispatch", message: ack })).toMatchObject([{ message: ack }])
  })

  it("as leader has its routes translated into assignments, and keeps its own sequence numbers", () => {
    const dialect = dialectOf("0.1.0")
    expect(heard("0.1.0", "assignments", dialect)).toMatchObject([{ message: { sequence: 1, complete: true } }])
    expect(heard("0.1.0", "routes", dialect)).toMatchObject([
      {
        message: {
          type: "assignments",
          sequence: 2,
          complete: false,
          networks: {
            put: [
              { kind: "network", networkId: "ingress1" },
              { kind: "service", ports: [{ protocol: "tcp", publishedPort: 8080, targetPort: 80 }] },
              { kind: "endpoint", taskId: "t1", nodeId: "n1", isActive: true },
            ],
          },
        },
      },
    ])
    expect(heard("0.1.0", "routes", dialect)).toEqual([])
    expect(say(dialect, { type: "assigned", session, sequence: 2 })).toMatchObject([{ message: { sequence: 1 } }])
    expect(say(dialect, { type: "heartbeat", session })).toMatchObject([{ message: { routes: 1 } }])
    const next = { type: "assignments", session, sequence: 2, complete: false, assign: [], remove: [] } as const
    expect(dialect?.receive({ kind: "dispatch", message: next })).toMatchObject([{ message: { sequence: 3 } }])
    expect(say(dialect, { type: "assigned", session, sequence: 3 })).toMatchObject([{ message: { sequence: 2 } }])
  })

  it("as agent gets published ports in a separate message, whenever they change", () => {
    const dialect = dialectOf("0.1.0")
    const networks = { leave: [], drop: [], put: routesIn(heard("0.1.0", "assignments", dialect), dialect) }
    const message = {
      type: "assignments",
      session,
      sequence: 1,
      complete: true,
      assign: [],
      remove: [],
      networks,
    } as const
    const sent = dialectOf("0.1.0")
    expect(sent?.send({ kind: "dispatch", message })).toMatchObject([
      { message: { type: "assignments" } },
      {
        message: {
          type: "routes",
          number: 1,
          routes: [{ publishedPort: 8080, targets: [{ taskId: "t1", port: 80 }] }],
        },
      },
    ])
    const later = { ...message, sequence: 2, complete: false, networks: { leave: [], drop: [], put: [] } }
    expect(sent?.send({ kind: "dispatch", message: later })).toHaveLength(1)
  })
})

/** The records of the published ports that a leader of 0.1.0 told of. */
function routesIn(_: ReadonlyArray<Envelope>, dialect: Dialect | undefined) {
  const [envelope] = heard("0.1.0", "routes", dialect)
  const message = envelope?.kind === "dispatch" ? envelope.message : undefined
  return message?.type === "assignments" ? (message.networks?.put ?? []) : []
}
