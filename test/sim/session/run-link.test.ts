import { expect, it } from "vitest"
import { drydockVersion } from "../../../core/version.ts"
import { packedRun, readLink, runFromLink } from "../../../sim/session/run-link.ts"
import { sharedRun } from "../../../sim/session/sharing/share.ts"

const options = { seed: "link", managers: 1, workers: 0, start: 0 }

it("a link brings back the run, without the contents of its secrets", async () => {
  const Data = Buffer.from("hunter2").toString("base64")
  const input = {
    type: "request",
    host: "manager1",
    request: { op: "secret.create", spec: { Name: "db", Data } },
  } as const
  const run = await runFromLink(await packedRun(sharedRun({ options, entries: [{ event: 1, at: 2, input }] })))
  expect(run).toMatchObject({ options, entries: [{ at: 2, input: { type: "request" } }] })
  expect(JSON.stringify(run)).toContain('"db"')
  expect(JSON.stringify(run)).not.toContain(Data)
})

it("a link that encodes no run is not decoded", async () => {
  expect(await runFromLink("nonsense")).toBeUndefined()
  expect(await runFromLink("")).toBeUndefined()
})

/** A link that somebody made with other tools. */
async function linkOf(json: unknown): Promise<string> {
  const packed = new Blob([JSON.stringify(json)]).stream().pipeThrough(new CompressionStream("deflate-raw"))
  return Buffer.from(await new Response(packed).arrayBuffer()).toString("base64url")
}

const heal = { event: 1, at: 2, input: { type: "heal" } }
const requestOf = (request: unknown) => ({ ...heal, input: { type: "request", host: "manager1", request } })

it.each([
  [
    "a cluster of a thousand managers",
    { options: { ...options, managers: 1_000 }, entries: [] },
    /invalid number of nodes/,
  ],
  ["a number that is code", { options: { ...options, managers: "3 }) ; alert(1)" }, entries: [] }, /cannot be shown/],
  ["a seed that is an object", { options: { ...options, seed: {} }, entries: [] }, /cannot be shown/],
  ["an unknown input", { options, entries: [{ ...heal, input: { type: "format" } }] }, /request 1 is unknown/],
  ["an unknown request", { options, entries: [requestOf({ op: "constructor" })] }, /request 1 is unknown/],
  [
    "a field too many",
    { options, entries: [requestOf({ op: "node.list", filters: {}, more: 1 })] },
    /request 1 is unknown/,
  ],
  [
    "a service that is none",
    { options, entries: [requestOf({ op: "service.create", spec: { Name: 3 } })] },
    /request 1 is unknown/,
  ],
  [
    "a host whose name is a command",
    { options, entries: [{ ...heal, input: { type: "crash", host: "a; rm -rf" } }] },
    /request 1/,
  ],
  ["time that goes back", { options, entries: [heal, { ...heal, at: 1 }] }, /out of order/],
  ["a year", { options, entries: [{ ...heal, at: 31_536_000_000 }] }, /longer than two days/],
  ["commands that are none", { options, entries: [], acts: [{ at: 0, line: {} }] }, /commands/],
  ["warnings that are none", { options, entries: [], warnings: [{}] }, /differences/],
  ["a file outside the user's folder", { options, entries: [], files: { "../bin/docker": "" } }, /files/],
  ["a file within a file", { options, entries: [], files: { a: "", "a/b": "" } }, /files/],
  ["more than it says", { options, entries: [], more: "x".repeat(9_000_000) }, /damaged/],
])("a link with %s is refused with the reason", async (_, run, reason) => {
  const read = await readLink(await linkOf({ program: "0.3.0", ...run }))
  expect(read).toEqual(expect.stringMatching(reason))
})

it("a link says which release wrote it, and a refusal names both", async () => {
  const run = await runFromLink(await packedRun(sharedRun({ options, entries: [] })))
  expect(run?.program).toBe(drydockVersion)
  const later = await readLink(
    await linkOf({ program: "7.0.0", options, entries: [{ ...heal, input: { type: "new" } }] }),
  )
  expect(later).toEqual(expect.stringContaining(`drydock 7.0.0; this page is ${drydockVersion}`))
  const older = await readLink(await linkOf({ options, entries: [heal] }))
  expect(older).toMatchObject({ program: "" })
})
