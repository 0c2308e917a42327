import { Readable } from "node:stream"
import { describe, expect, it } from "vitest"
import type { Cli, Console } from "../../../../cli/cli.ts"
import { chooseRole, removalCommands } from "../../../../cli/machine/real/lost-nodes.ts"
import type { Role } from "../../../../client/servers/metadata.ts"
import type { Node } from "../../../../client/types.ts"

const manager = (Hostname: string, isUp: boolean): Node =>
  ({
    ID: `${Hostname}-${isUp ? "up" : "down"}`,
    Description: { Hostname },
    Spec: { Role: "manager" },
    Status: { State: isUp ? "ready" : "down" },
    ManagerStatus: { Reachability: isUp ? "reachable" : "unreachable" },
  }) as Node

const living = [manager("a", true), manager("b", true)]
const lost = manager("c", false)

describe("a new server beside an unreachable manager", () => {
  /** `typed`: what the user types; a script has no terminal. */
  async function choose({ typed, role, yes = false }: { typed?: string; role?: Role; yes?: boolean }, third = lost) {
    let text = ""
    const out = (more: string | Uint8Array): void => {
      text += more
    }
    const console = { isTerminal: typed !== undefined, open: (_) => Readable.from([typed]) } as Console
    return { role: await chooseRole({ out, err: out, console } as Cli, "d", [...living, third], { role, yes }), text }
  }

  it("becomes a manager if the user agrees", async () => {
    expect(await choose({ typed: "\n" })).toEqual({ role: "manager", text: expect.stringContaining("manager c is") })
    expect(await choose({ typed: "n\n" })).toMatchObject({ role: "worker" })
    await expect(choose({ typed: "" })).rejects.toThrow("cancelled")
  })

  it("stays a worker for a script, which is told of --role", async () => {
    const told = { role: "worker", text: expect.stringMatching(/manager c is.*--role manager/s) }
    expect(await choose({})).toEqual(told)
    expect(await choose({ typed: "y\n", yes: true })).toEqual(told)
  })

  it("raises no question if its role is given, or if that manager is back", async () => {
    expect(await choose({ typed: "n\n", role: "manager" })).toMatchObject({ role: "manager" })
    expect(await choose({ typed: "y\n" }, manager("c", true))).toEqual({ role: "worker", text: "" })
  })
})

describe("the commands that remove a lost node", () => {
  const cluster = { context: "own", servers: [] }

  it("use its ID if a living node has its name", () => {
    expect(removalCommands(cluster, [lost], [lost, manager("c", true)])).toBe(
      "  drydock --context own node demote c-down\n  drydock --context own node rm c-down",
    )
  })

  it("keep its name from the shell", () => {
    const odd = manager("c; reboot", false)
    expect(removalCommands(cluster, [odd], [odd])).toContain("node rm 'c; reboot'")
  })
})
