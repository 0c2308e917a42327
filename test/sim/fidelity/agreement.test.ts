import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, expect, it } from "vitest"
import { Cluster, FetchError } from "../../../sim/index.ts"
import { correct, describeAnswer, type Outcome, stacks, writeStack } from "../../../testbed/fidelity/stacks.ts"

const recorded: Readonly<Record<string, Outcome>> = JSON.parse(readFileSync("testbed/fidelity/recorded.json", "utf8"))

/** The stacks whose outcome the simulation cannot know, with the words in which it says so. */
const unknowable: Readonly<Record<string, string>> = {
  "missing-host-folder": "/srv/missing-site is assumed to exist",
  "misspelt-redis-option": "not simulated: the settings --apendonly",
  "host-folder": "answers every request with a test page",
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

it.each(stacks)("$name ends as on a real engine, or the simulation says that it cannot know", (stack) => {
  const { name, services, port } = stack
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0, strict: true })
  cluster.deploy({ path: writeStack(folder, stack) }, name)
  cluster.run("60s")
  const runs = cluster.running().length === Object.keys(services).length
  const outcome = { verdict: runs ? "runs" : "fails", ...(runs && port && { answer: answerAt(cluster, port) }) }

  if (name in correct) expect([recorded[name]?.verdict, outcome.verdict]).toEqual(["runs", "runs"])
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
  const agreeing = stacks.length - Object.keys(unknowable).length
  expect(readFileSync("docs/containers.md", "utf8")).toContain(`agrees on ${agreeing} of ${stacks.length}`)
})
