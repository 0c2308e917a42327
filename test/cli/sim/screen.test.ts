import { afterAll, describe, expect, it } from "vitest"
import { missingTmux, Tmux } from "../../support/tmux.ts"
import { main, showsOn } from "../../support/watched-simulation.ts"

describe.skipIf(missingTmux() !== undefined)("the screen of the demo, on a running simulation", () => {
  const terminal = new Tmux()
  const shows = showsOn(terminal)
  afterAll(() => terminal.stop())

  const command = async (line: string) => {
    await terminal.keys(":")
    await terminal.type(line)
  }

  it("marks the leader", async () => {
    await terminal.start(120, 30)
    await terminal.type(`node ${main} sim --demo --seed two --port 0 --speed 5`)
    expect((await shows("6/6 tasks", "leader ◆")).split("leader ◆")).toHaveLength(2)
  })

  it("takes commands after the first manager has crashed", async () => {
    await terminal.keys("c", "y")
    await shows("✗ manager1", "crashed", "5/6 nodes")
    await command("scale shop_vote 5")
    await shows("9/9 tasks")
  })

  it("shows a host that is cut off unlike one that has crashed", async () => {
    await terminal.keys("G", "x", "y")
    await shows("≠ worker3", "down (cut off)", "down (crashed)")
  })
})
