import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, expect, it } from "vitest"
import { Cluster, FetchError } from "../../../sim/index.ts"
import { blindStacks } from "../../../testbed/fidelity/blind-stacks.ts"
import { describeAnswer, type StackOutcome, stacks, taskCount, writeStack } from "../../../testbed/fidelity/stacks.ts"

const recorded: Readonly<Record<string, StackOutcome>> = JSON.parse(
  readFileSync("testbed/fidelity/recorded.json", "utf8"),
)

/** The stacks whose outcome the simulation cannot know, with the words in which it says so. */
const unknowable: Readonly<Record<string, string>> = {
  "missing-host-folder": "/srv/missing-site is assumed to exist",
  "misspelt-redis-option": "these settings are not simulated, and have no effect: --apendonly",
  "host-folder": "answers every request with a test page",
  "nginx-misspelt-variable": "not simulated: the variable $remote_address",
  "nginx-without-capabilities": "whether nginx starts with cap_drop",
  "nginx-zone-not-declared": 'not simulated: "limit_req zone=visitors',
  "postgres-unit-in-lower-case":
    "these settings are not simulated, and have no effect: max_connections, shared_buffers",
  "redis-unknown-policy": "these settings are not simulated, and have no effect: --maxmemory, --maxmemory-policy",
}

/** The correct stacks that fail for a gap in the simulation. */
const unjudged: Readonly<Record<string, RegExp>> = {
  "postgres-audit-trigger": /cannot judge.*what an init script does to audit/,
  "postgres-partitions-and-copy": /cannot judge.*what an init script does to metrics/,
  "redis-with-a-replica": /cannot judge.*INFO/,
}

const folder = mkdtempSync(join(tmpdir(), "drydock-fidelity-"))
afterAll(() => rmSync(folder, { recursive: true }))

function answerAt(cluster: Cluster, port: number): string {
  try {
    const { status, body } = cluster.fetch(`http://manager1:${port}/`)
    return describeAnswer(status, body)
  } catch (error) {
    if (error instanceof FetchError) return "none"
    throw error
  }
}

const samples = [...stacks, ...blindStacks]

it.each(samples)("$name ends as on a real engine, or the simulation says that it cannot know", (stack) => {
  const { name, services, port, isCorrect } = stack
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0, strict: true })
  // In the recorded runs, each new task had a new unnamed volume.
  cluster.request({ op: "volume.default", policy: "per-node" })
  cluster.deploy({ path: writeStack(folder, stack) }, name)
  cluster.run("60s")
  const runs = cluster.running().length === taskCount(services)
  const outcome = { verdict: runs ? "runs" : "fails", ...(runs && port && { answer: answerAt(cluster, port) }) }

  if (name in unjudged) expect(() => cluster.converge()).toThrow(unjudged[name])
  else if (!runs) expect(() => cluster.converge()).not.toThrow("cannot judge")
  if (isCorrect) expect([recorded[name]?.verdict, runs]).toEqual(["runs", !(name in unjudged)])
  if (name in unjudged) return

  if (name in unknowable)
    expect(
      cluster
        .placeholders()
        .map(({ reason }) => reason)
        .join("\n"),
    ).toContain(unknowable[name])
  else expect(outcome).toEqual(recorded[name])
})

it("the manual states the result", () => {
  const agreeing = samples.length - Object.keys({ ...unknowable, ...unjudged }).length
  expect(readFileSync("docs/internals/reliability.md", "utf8")).toContain(`agrees on ${agreeing} of ${samples.length}`)
})
