import { PassThrough } from "node:stream"
import { expect, it } from "vitest"
import { senderOf } from "../../../../nodes/daemon/platform/node-streams.ts"
import type { StreamHeader } from "../../../../nodes/transport/links/links.ts"

const opened: Array<readonly [string, StreamHeader]> = []
const options = {
  nodeId: "b",
  leader: () => "leader",
  links: {
    peers: () => [{ id: "c", role: "worker" as const }],
    openStream: (to: string, header: StreamHeader) => {
      opened.push([to, header])
      return new PassThrough()
    },
  },
}

it.each([
  ["its certificate's", "a", "worker", undefined, "a"],
  ["whom the leader passes on", "leader", "manager", "a", "a"],
  ["nobody when a worker claims to pass it on", "a", "worker", "c", undefined],
  ["nobody when another manager does", "m", "manager", "c", undefined],
] as const)("the sender of a stream is %s", (_, id, role, from, sender) => {
  const stream = new PassThrough()
  const header = { type: "frames", to: "b", ...(from && { from }) }
  expect(senderOf(options, { id, role }, header, stream)).toBe(sender)
  expect(stream.destroyed).toBe(sender === undefined)
})

it("a stream for another node is relayed with its real sender, and closed if there is no link to that node", () => {
  const stream = new PassThrough()
  const header = { type: "frames", to: "c", from: "somebody" }
  expect(senderOf(options, { id: "a", role: "worker" }, header, stream)).toBeUndefined()
  expect(opened).toEqual([["c", { type: "frames", to: "c", from: "a" }]])
  for (const to of ["unknown", undefined]) {
    const lost = new PassThrough()
    expect(senderOf(options, { id: "a", role: "worker" }, { type: "frames", to }, lost)).toBeUndefined()
    expect(lost.destroyed).toBe(true)
  }
})
