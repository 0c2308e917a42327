import * as Effect from "effect/Effect"
import { afterEach, beforeEach, expect, test, vi } from "vitest"
import { DockerClient } from "../../../../nodes/engine/docker/client.ts"
import { Pulls } from "../../../../nodes/engine/docker/pulls.ts"

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** An engine whose pulls never end. */
function engine() {
  const docker = new DockerClient({ socketPath: "" })
  const open = new Set<(line: string) => void>()
  const requests = vi.spyOn(docker, "lines").mockImplementation((_, line) =>
    Effect.callback(() => {
      open.add(line)
      return Effect.sync(() => void open.delete(line))
    }),
  )
  const pulls = new Pulls(docker)
  const pull = (number: number, image = "app:1") => Effect.runFork(pulls.pull(number, { op: "pull", image }))
  const stop = (number: number) => Effect.runSync(pulls.stop(number))
  return { open, requests, pull, stop }
}

const pass = (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1_000)

test("a download ends with the last command that waits for it, and a later one begins its own", async () => {
  const { open, requests, pull, stop } = engine()
  pull(1)
  pull(2)
  stop(1)
  await pass(1)
  expect(open.size).toBe(1)
  stop(2)
  await pass(1)
  expect(open.size).toBe(0)
  pull(3)
  await pass(1)
  expect(requests).toHaveBeenCalledTimes(2)
})

test.each([
  [[], 0, 2],
  [["Downloading"], 0, 2],
  [["Downloading"], 1, 1],
  [["Download complete", "Downloading"], 0, 2],
  [["Extracting", "Waiting"], 0, 1],
  [["Pull complete", "Download complete"], 0, 1],
])(
  "a pull whose layers are %j, with %i more bytes a minute, has %i attempts in five minutes",
  async (layers, bytes, attempts) => {
    const { open, requests, pull } = engine()
    pull(1)
    for (let minute = 0; minute < 5; minute++) {
      for (const [id, status] of layers.entries())
        for (const line of open)
          line(JSON.stringify({ id: `${id}`, status, progressDetail: { current: minute * bytes } }))
      await pass(60)
    }
    expect(requests).toHaveBeenCalledTimes(attempts)
  },
)

test("stalled pulls that may share a layer end together", async () => {
  const { open, pull } = engine()
  pull(1)
  await pass(60)
  pull(2, "app:2")
  await pass(62)
  expect(open.size).toBe(0)
})
