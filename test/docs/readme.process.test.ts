import { readFileSync } from "node:fs"
import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { fetchPaced } from "../../sim/interactive/paced-ports.ts"
import { eventually } from "../../testbed/eventually.ts"
import { main, runProgram } from "../support/processes.ts"
import { type ServedSimulation, serveSimulation } from "../support/served-simulation.ts"

const readme = readFileSync("README.md", "utf8")
const elections = readFileSync("docs/guides/elections.md", "utf8")
const blocks = (language: string, page = readme) =>
  [...page.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, "gms"))].map(([, block = ""]) => block)

const drydock = (args: string[], host: string) => node([main, ...args], host)

async function node(args: string[], host = ""): Promise<string> {
  const env = { ...process.env, DOCKER_HOST: host, NO_COLOR: "1", FORCE_TTY: "" }
  const { stdout, stderr } = await runProgram(process.execPath, args, { env })
  // How often a search prints its progress depends on the machine.
  return stdout + stderr.replace(/^drydock: run \d+.*\n/gm, "")
}

/** Asks a published port as the demo's listener does. The port itself may be taken on this machine. */
async function visit({ paced }: ServedSimulation, url: string): Promise<string> {
  const { port, pathname } = new URL(url)
  const response = await fetchPaced(paced, { port: Number(port) }, { method: "GET", path: pathname })
  return Result.getOrThrow(response).body
}

describe("the README", () => {
  it("shows what its commands print, after the demo's first manager has crashed", async () => {
    const simulation = await serveSimulation("readme", 20, {}, { managers: 3, workers: 3 }, { hasStandIn: true })
    const commands = blocks("console").flatMap((block) => block.split(/^\$ /m).slice(1))
    expect(commands.length).toBeGreaterThan(3)
    try {
      await drydock(["machine", "crash", "manager1"], simulation.hosts.get("manager1") ?? "")
      expect(simulation.cluster.world.hosts[0]?.running).toBe(false)
      await eventually("another manager leads", async () =>
        /manager[23].*Leader/.test(await drydock(["node", "ls"], simulation.hosts.get("manager2") ?? "")),
      )
      for (const [line = "", ...shown] of commands.map((command) => command.trimEnd().split("\n"))) {
        const [program, ...args] = line.split(" ")
        const printed =
          program === "curl"
            ? await visit(simulation, args[0] ?? "")
            : await drydock(args, simulation.hosts.get("manager1") ?? "")
        for (const expected of shown.filter((one) => one !== "..."))
          expect(printed.split("\n"), line).toContain(expected)
      }
      const screen = await drydock(["watch", "--once"], simulation.hosts.get("manager1") ?? "")
      expect(screen).toMatch(/1 node (down|crashed)/)
      expect(screen).not.toMatch(/quorum lost|no leader/)

      const parts = [...readme.matchAll(/\| `drydock (.*)` \|$/gm)].map(([, line = ""]) =>
        line.replace("watch", "watch --once"),
      )
      const signs = [/^services:/m, /TERM/, /worker2/, /worker2 +Running/, /^worker3/]
      for (const [index, sign] of signs.entries())
        expect(await drydock(parts[index]?.split(" ") ?? [], simulation.hosts.get("manager1") ?? "")).toMatch(sign)
    } finally {
      await simulation.close()
    }
  })

  it("has a test of a cluster that passes as it is pasted", async () => {
    expect(await node(["--input-type=module", "-e", blocks("js")[0] ?? ""])).toMatch(/pass 1\n.* fail 0/)
  })

  it("shows how that test fails without its line start-first", async () => {
    const mistaken = blocks("js")[0]?.replace(/.*start-first.*\n/, "") ?? ""
    const printed = await node(["--input-type=module", "-e", mistaken])
    expect(printed).toMatch(/pass 0\n.* fail 1/)
    expect(printed).toContain(
      blocks("text")
        .find((block) => block.includes("requests failed"))
        ?.trim(),
    )
  })

  it("has a property of Raft that passes as it is pasted", async () => {
    expect(await node(["--input-type=module", "-e", blocks("js")[1] ?? ""])).toMatch(
      /^Passed .* and "no lost writes" in 20 runs, with [1-9]\d+ faults, [1-9]\d+ elections and [1-9]\d+ acknowledged writes\.\n$/,
    )
  })
})

describe("the guide to elections", () => {
  const [lease = "", lowestId = "", , lock = "", ownStore = ""] = blocks("js", elections)
  const [result, report] = blocks("text", elections)
  const run = (source: string) => node(["--input-type=module", "-e", source])

  it("has a lease that passes as it is pasted, and fails as shown if it counts from the reply", async () => {
    expect(await run(lease)).toBe(result)
    const output = await run(lease.replace("asked + 2800", "performance.now() + 2800"))
    const stateAtEnd = /^the nodes at the end:.*?(?=^as a regression test:)/ms
    expect(output.replace(stateAtEnd, "")).toContain(report)
  })

  it("has an election over UDP that passes as it is pasted, but can have two leaders", async () => {
    expect(await run(`${lowestId}console.log("passed")`)).toBe("passed\n")
    expect(await run(lowestId.replace('"recovery"', '"overlap"'))).toContain("lead at the same time")
  })

  it("has an advisory lock that passes as it is pasted, but outlasts a host that vanishes", async () => {
    expect(await run(`${lock}console.log("passed")`)).toBe("passed\n")
    expect(await run(lock.replace('"stop"', '"vanish"'))).toMatch(/ChaosError: (failover|recovery): /)
  })

  it("has a store of its own that passes as it is pasted, and fails if an outage makes it forget its lease", async () => {
    expect(await run(`${ownStore}console.log("passed")`)).toBe("passed\n")
    expect(await run(ownStore.replace('"", until: performance.now() + 1000', '"", until: 0'))).toContain(
      "lead at the same time",
    )
  })
})
