import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { drydockVersion } from "../../../core/version.ts"
import { LiveSession } from "../../../sim/session/live-session.ts"
import { defaultStart } from "../../../sim/world/world.ts"
import { main, mustBeBuilt } from "../../support/processes.ts"
import { missingTmux, Tmux } from "../../support/tmux.ts"
import { showsOn } from "../../support/watched-simulation.ts"

const cannot = missingTmux()

/** A minute in which the leader is cut off and comes back. */
function recorded(): string {
  let text = ""
  const record = (line: string) => {
    text += line
    return true
  }
  const options = { seed: "replay", managers: 3, workers: 2, start: defaultStart }
  const session = new LiveSession({ ...options, program: drydockVersion, record })
  session.cluster.run(5_000)
  const TaskTemplate = { ContainerSpec: { Image: "nginx" } }
  const spec = { Name: "web", TaskTemplate, Mode: { Replicated: { Replicas: 4 } } }
  session.apply({ type: "request", host: "manager1", request: { op: "service.create", spec } })
  session.cluster.run(15_000)
  session.apply({ type: "isolate", host: session.cluster.leader() ?? "" })
  session.cluster.run(20_000)
  session.apply({ type: "heal" })
  session.cluster.run(20_000)
  session.recordCheckpoint()
  return text
}

describe.skipIf(cannot !== undefined)("drydock watch --replay in a real terminal", () => {
  const watch = new Tmux()
  const folder = mkdtempSync(join(tmpdir(), "drydock-replay-"))
  const title = async () => (await watch.screen()).split("\n")[0] ?? ""
  const says = showsOn(watch)

  beforeAll(async () => {
    mustBeBuilt()
    const path = join(folder, "minute.jsonl")
    writeFileSync(path, recorded())
    await watch.start(80, 24)
    await watch.type(`node "${main}" watch --replay ${path}`)
    await says("REPLAY", "of 1m00.0s")
  })
  afterAll(async () => {
    await watch.stop()
    rmSync(folder, { recursive: true, force: true })
  })

  it("plays, and stops when it is told to", async () => {
    await watch.until((screen) => /REPLAY (?!0\.0)/.test(screen))
    await watch.keys("Space")
    await says("paused")
  })

  it("jumps to any time: before, during and after the leader's partition", async () => {
    await watch.keys("2", "t")
    await watch.type("19")
    await says("REPLAY 19.0 s", "leads in term 1")
    expect(await watch.screen()).not.toContain("CUT OFF")
    await watch.keys(">")
    await says("REPLAY 29.0 s", "CUT OFF", "leads in term 2")
    await watch.keys("T")
    await says("REPLAY 1m00.0s")
    expect(await watch.screen()).not.toContain("CUT OFF")
  })

  it("steps backward and forward by event, and shows messages in flight", async () => {
    await watch.keys("t")
    await watch.type("20.5")
    await says("REPLAY 20.5 s")
    await watch.keys("[")
    await watch.until((screen) => /REPLAY 20\.[0-4] s/.test(screen))
    for (let i = 0; i < 40 && !/●─*→/.test(await watch.screen()); i++) {
      const before = await watch.screen()
      await watch.keys("]")
      await watch.until((screen) => screen !== before || /REPLAY 1m/.test(screen))
    }
    expect(await watch.screen()).toMatch(/manager\d ─*●─*→ manager\d/)
  })

  it("refuses to act, and leaves the terminal as it was", async () => {
    await watch.keys("1", "D")
    await says("a recording cannot be changed")
    await watch.keys("q")
    await says("PROMPT>")
    expect(await title()).not.toContain("REPLAY")
  })
})
