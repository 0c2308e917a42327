import { afterAll, describe, expect, it } from "vitest"
import { main } from "../../support/processes.ts"
import { missingTmux, Tmux } from "../../support/tmux.ts"
import { showsOn } from "../../support/watched-simulation.ts"

describe.skipIf(missingTmux() !== undefined)("the screen of the demo, on a running simulation", () => {
  const terminal = new Tmux()
  const shows = showsOn(terminal)
  afterAll(() => terminal.stop())

  const command = async (line: string) => {
    await terminal.keys(":")
    await terminal.type(line)
  }

  it("starts with the cluster's health, marks the leader, and invites the first experiment", async () => {
    await terminal.start(120, 30)
    await terminal.type(`node "${main}" sim --demo --seed two --port 0 --speed 5`)
    const screen = await shows("✓ all tasks run", "6/6 tasks", "leader ◆", "Try c: crash the leader")
    expect(screen.split("leader ◆")).toHaveLength(2)
    expect(screen).toMatch(/▸● manager\d +leader ◆/)
  })

  it("crashes the leader on c, reports the new leader, and restarts the old one on s", async () => {
    const leader = /(manager\d) +leader ◆/.exec(await terminal.screen())?.[1]
    await terminal.keys("c", "y")
    const screen = await shows(`▸✗ ${leader}`, "1 node crashed", "became the leader", "s: start it again")
    expect(screen).toMatch(/● manager\d +leader ◆/)
    expect(screen).not.toMatch(new RegExp(`✗ ${leader} .*●`))
    await terminal.keys("s", "y")
    await shows("✓ all tasks run", "Try more")
  })

  it("takes commands after the first manager has crashed", async () => {
    await terminal.keys("g", "c", "y")
    await shows("✗ manager1", "down (crashed)", "5/6 nodes")
    await command("scale shop_vote 5")
    await shows("9/9 tasks")
  })

  it("shows a host that is cut off unlike one that has crashed", async () => {
    await terminal.keys("G", "x", "y")
    await shows("≠ worker3", "down (cut off)", "down (crashed)")
  })
})
