import { readFileSync } from "node:fs"
import type { IncomingMessage } from "node:http"
import { createServer } from "node:https"
import type { AddressInfo } from "node:net"
import { afterEach, describe, expect, it } from "vitest"
import { WebSocket, WebSocketServer } from "ws"
import { oldestPeer, releaseLabel, waysToUpgrade } from "../../core/model/features.ts"
import { decodeChangeSet } from "../../core/store/change.ts"
import { drydockVersion } from "../../core/version.ts"
import type { Envelope } from "../../nodes/protocol/envelope.ts"
import { decodeEnvelope } from "../../nodes/transport/codec/envelope.ts"
import { encodeFrame } from "../../nodes/transport/codec/frame.ts"
import { wireLimits } from "../../nodes/transport/limits.ts"
import { credentials, newRoot } from "../nodes/transport/authority.ts"
import { type LiveNode, type LiveNodeOptions, liveNode } from "../nodes/transport/live-node.ts"
import { eventually } from "../support/eventually.ts"
import { keptFile } from "./kept-file.ts"

/** What a node of the previous release says, as its own code has written it, by a name of its own. */
const messages: Readonly<Record<string, string>> = JSON.parse(
  readFileSync(keptFile(oldestPeer, "messages.json"), "utf8"),
)

const instanceId = "00112233aabbccdd"
const helloOf = (release: string) => ({
  "x-drydock-instance": instanceId,
  "x-drydock-life": instanceId,
  "x-drydock-release": release,
  "x-drydock-format": "5",
})

/** What a node of today takes a recorded message for. */
const heard = (name: string): Envelope | undefined =>
  decodeEnvelope(Buffer.from(messages[name] ?? "", "base64"), wireLimits.managerEnvelope_bytes)

const running: Array<() => unknown> = []
afterEach(async () => {
  for (const end of running.splice(0).reverse()) await end()
})

const start = async (
  root: Awaited<ReturnType<typeof newRoot>>,
  more: Partial<LiveNodeOptions> = {},
): Promise<LiveNode> => {
  const node = await liveNode({ id: "m1", role: "manager", credentials: await credentials(root, "m1"), ...more })
  running.push(() => node.stop())
  return node
}

/** A manager "m2" that answers requests for links with these headers. Returns its address. */
async function listen(
  root: Awaited<ReturnType<typeof newRoot>>,
  protocol: string,
  hello: Readonly<Record<string, string>>,
) {
  const { certificate, key, trust } = await credentials(root, "m2")
  const server = createServer({ cert: certificate, key, ca: trust, requestCert: true })
  const sockets = new WebSocketServer({ noServer: true })
  const lines = Object.entries(hello).map((header) => header.join(": "))
  sockets.on("headers", (headers) => headers.push(...lines))
  server.on("upgrade", (request, socket, head) => {
    if (request.headers["sec-websocket-protocol"] === protocol) sockets.handleUpgrade(request, socket, head, () => {})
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

describe("a node of the previous release", () => {
  it("has all its recorded messages understood", () => {
    for (const name of Object.keys(messages)) expect(heard(name), name).toBeDefined()
    const admit = heard("admit")
    expect(admit).toMatchObject({ request: { op: "node.admit", joinId: "attempt-1234567890" } })
    const append = heard("append")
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
    const ws = new WebSocket(`wss://${node.address}/link`, "drydock.1", { ...tls, headers: helloOf(oldestPeer) })
    running.push(() => ws.terminate())
    const body = Buffer.from(messages.register ?? "", "base64")
    ws.once("open", () => ws.send(encodeFrame({ type: "envelope", body })))
    const answer = new Promise<unknown>((resolve, reject) => {
      ws.once("upgrade", ({ headers }) => resolve(headers))
      ws.once("error", reject)
    })
    expect(await answer).toMatchObject({ "x-drydock-instance": node.links.instanceId })
    await eventually("it registers", () => node.seen.envelopes.length > 0)
    expect(node.seen.envelopes[0]).toMatchObject({
      envelope: { message: { description: { Engine: { Labels: { [releaseLabel]: oldestPeer } } } } },
    })
  })

  it("gets a link when it is dialled", async () => {
    const root = await newRoot()
    const node = await start(root)
    node.links.setAddress("m2", await listen(root, "drydock.1", helloOf(oldestPeer)))
    node.links.send("m2", { kind: "join", member: 1, addr: "10.0.0.1:2377" })
    await eventually("there is a link", () => node.links.peers().some(({ id }) => id === "m2"))
  })
})

describe.each([
  ["0.13.0", helloOf("0.13.0")],
  ["0.12.0", helloOf("0.12.0")],
  ["0.2.0", { "x-drydock-instance": instanceId }],
  ["0.1.0", { "x-drydock-life": instanceId }],
])("a node of %s", (release, hello) => {
  it("is refused when it dials, and the manager learns its release", async () => {
    const root = await newRoot()
    const refusals: Array<unknown> = []
    const node = await start(root, { refused: (...refusal) => refusals.push(refusal) })
    const { certificate, key, trust } = await credentials(root, "w1", { role: "worker" })
    const tls = { cert: certificate, key, ca: trust, servername: "m1" }
    const ws = new WebSocket(`wss://${node.address}/link`, "drydock.1", { ...tls, headers: hello })
    const answer = await new Promise<IncomingMessage>((resolve) => {
      ws.once("unexpected-response", (_, response) => resolve(response))
    })
    answer.destroy()
    expect(answer.statusCode).toBe(426)
    expect(refusals).toMatchObject([[{ id: "w1" }, expect.stringContaining(waysToUpgrade), release]])
  })

  it("gets no link when it is dialled, and the reason names both ways to go on", async () => {
    const root = await newRoot()
    const node = await start(root)
    node.links.setAddress("m2", await listen(root, "drydock.1", hello))
    node.links.send("m2", { kind: "join", member: 1, addr: "10.0.0.1:2377" })
    await eventually("it is refused", () => node.seen.reasons.length > 0)
    expect(node.seen.reasons[0]).toContain(`it runs Drydock ${release}, which is too old`)
    expect(node.seen.reasons[0]).toContain(waysToUpgrade)
    expect(node.links.peers()).toEqual([])
  })
})
