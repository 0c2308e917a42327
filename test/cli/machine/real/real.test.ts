import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { beforeEach, describe, expect, it } from "vitest"
import type { Cli } from "../../../../cli/cli.ts"
import { root } from "../../../../cli/commands.ts"
import { processContext } from "../../../../cli/process.ts"
import { main } from "../../../../cli/run.ts"
import { contextFile, findContext } from "../../../../client/connection/context.ts"
import { chooseEndpoint, type ServerUse, simulatedCluster } from "../../../../client/connection/endpoint.ts"
import { checkQuorumWithout, checkReleases, hasJoined, upgradeRank } from "../../../../client/servers/cluster.ts"
import { defaultServers } from "../../../../client/servers/default.ts"
import { savedCluster } from "../../../../client/servers/saved.ts"
import type { Node } from "../../../../client/types.ts"
import { isPublic } from "../../../../core/ip.ts"
import { oldestPeer, releaseLabel, waysToUpgrade } from "../../../../core/model/features.ts"
import { unknownDescription } from "../../../../core/model/node.ts"
import { drydockVersion } from "../../../../core/version.ts"
import { swarmModeWarning } from "../../../../nodes/daemon/engine/swarm-mode.ts"
import { drydock } from "../../helper.ts"

const env = { DOCKER_CONFIG: "" }
const addressOf = (name: string): string => `ssh://${name}.invalid/run/drydock.sock`

function writeContext(Name: string, Host: string, Metadata: object = {}): void {
  mkdirSync(dirname(contextFile(env, Name)), { recursive: true })
  writeFileSync(contextFile(env, Name), JSON.stringify({ Name, Metadata, Endpoints: { docker: { Host } } }))
}

/** Format 1, as 0.6.0 writes it. */
const metadata = (roles: Readonly<Record<string, string>>) => ({
  drydock: {
    format: 1,
    servers: Object.entries(roles).map(([name, role]) => ({ name, ssh: `ssh://${name}.invalid`, nodeId: name, role })),
  },
})

beforeEach(() => {
  env.DOCKER_CONFIG = mkdtempSync(join(tmpdir(), "machines-"))
  writeContext("drydock", addressOf("a"), metadata({ a: "manager", b: "worker", c: "manager" }))
  return () => rmSync(env.DOCKER_CONFIG, { recursive: true })
})

/** Runs a command that needs no connection. */
async function machine(line: string): Promise<{ readonly code: number; readonly text: string }> {
  let text = ""
  const out = (more: string | Uint8Array): void => {
    text += more
  }
  const connect = (): Cli => ({ ...processContext.connect(addressOf("a")), env, out, err: out })
  return { code: await main(["machine", ...line.split(" ")], { out, err: out, connect }), text }
}

describe("saved servers", () => {
  it("give their context the addresses of all managers", () => {
    const endpoint = chooseEndpoint("", { ...env, DOCKER_CONTEXT: "drydock" })
    expect(endpoint).toEqual({ host: addressOf("a"), others: [addressOf("c")] })
  })

  function choose(use: ServerUse | undefined, local?: string, variables: object = {}) {
    const told: Array<string> = []
    const host = defaultServers(
      { ...env, ...variables },
      use,
      (text) => told.push(text),
      () => local,
    )?.host
    return { host, told: told.join("") }
  }
  const deploy = root.commands.deploy?.usesServers

  it("get a deploy before the laptop's own engine, and after any cluster that the user has chosen", () => {
    expect(choose(deploy)).toEqual({ host: addressOf("a"), told: expect.stringContaining("(a, b, c)") })
    expect(choose(deploy, undefined, { DOCKER_HOST: "tcp://other" })).toEqual({ told: "" })
    expect(choose(deploy, undefined, { DOCKER_CONTEXT: "default" })).toEqual({ told: "" })

    writeFileSync(join(env.DOCKER_CONFIG, "config.json"), '{"currentContext":"own"}')
    writeContext("own", "unix:///Users/ada/.docker/run/docker.sock")
    expect(choose(deploy).host).toBe(addressOf("a"))
    expect(choose(undefined)).toEqual({ told: "" })
    writeContext("own", "ssh://other")
    expect(choose(deploy)).toEqual({ told: "" })
  })

  it("must be named for all commands but deploy and machine", () => {
    expect(Object.keys(root.commands).filter((name) => root.commands[name]?.usesServers)).toEqual(["deploy", "machine"])
    expect(choose(undefined)).toEqual({ told: expect.stringContaining("--context drydock") })
  })

  it("must be named for a deploy beside a simulation, which gets the other commands", () => {
    expect(() => choose(deploy, simulatedCluster)).toThrow("two clusters")
    expect(choose(undefined, simulatedCluster)).toEqual({ told: "" })
    expect(choose(root.commands.machine?.usesServers, simulatedCluster)).toEqual({ told: "" })
  })

  it("are found again from the address that env prints", async () => {
    expect((await machine("env b")).text).toContain(`export DOCKER_HOST=${addressOf("b")}\n`)
    writeContext("staging", addressOf("s"), metadata({ s: "manager" }))
    expect(savedCluster({ ...env, DOCKER_HOST: addressOf("s") }).context).toBe("staging")
  })

  it("are only forgotten by rm, and their context goes with the last", async () => {
    expect((await machine("rm a")).text).toContain("keeps running")
    expect(findContext(env, "drydock")).toEqual({ host: addressOf("c") })
    expect((await machine("rm b c")).code).toBe(0)
    expect(findContext(env, "drydock")).toBeUndefined()
  })

  it.each(["stop a", "start a", "crash a", "cut a b", "heal", "fail a engine-down", "create d"])(
    "refuse %s",
    async (line) => {
      expect(await machine(line)).toEqual({ code: 1, text: expect.stringContaining("are real servers") })
    },
  )

  it("do not hide a simulated machine of the same name", async () => {
    const { exitCode } = await drydock(["machine", "crash", "a"], { "POST /drydock/machines/a/crash": {} }, { env })
    expect(exitCode).toBe(0)
  })

  it("are not upgraded by a command that is aimed at another cluster", async () => {
    expect((await drydock(["machine", "upgrade"], {}, { env })).stderr).toContain("is not a saved server")
  })

  it("never replace another context, or one of a later release", async () => {
    writeContext("drydock", "tcp://other")
    expect((await machine("create --ssh d.invalid d")).text).toContain("has not made it")
    writeContext("drydock", addressOf("a"), { drydock: { format: 2, servers: [] } })
    expect((await machine("create --ssh d.invalid d")).text).toContain("later release")
  })
})

it.each([
  ["create --ssh d.invalid --cpus 2 d", "only for simulated"],
  ["create --role worker d", "needs --ssh"],
  ["create --ssh d.invalid --role boss d", "manager or worker"],
  ["create --ssh d.invalid/path d", "--ssh takes"],
  ["create --ssh d.invalid d/e", "invalid machine name"],
  ["create --restore file d", "needs --ssh"],
  ["create --ssh d.invalid --restore= d", "needs the path"],
  ["create --ssh d.invalid --passphrase-file file d", "needs --restore"],
  ["create --ssh d.invalid --restore file --role worker d", "must be a manager"],
  ["create --ssh d.invalid --restore package.json d", "is not a backup"],
  ["upgrade d", "no such machine"],
])("machine %s is refused before it connects", async (line, reason) => {
  expect((await machine(line)).text).toContain(reason)
})

it("addresses count as public unless they are in a private range", () => {
  const addresses = ["10.0.0.1", "172.31.0.1", "172.32.0.1", "192.168.0.1", "100.64.0.1", "203.0.113.7"]
  expect(addresses.filter(isPublic)).toEqual(["172.32.0.1", "203.0.113.7"])
})

it("the entry that an interrupted join leaves does not count as a node", () => {
  const entry = { Spec: { Role: "manager" }, Status: { State: "down" } } as Node
  expect(hasJoined(entry)).toBe(false)
  expect(hasJoined({ ...entry, Status: { State: "down", Addr: "10.0.0.2" } })).toBe(true)
})

describe("an upgrade", () => {
  /** L is the leader, f a follower, u an unreachable manager, and w a worker. */
  const node = (ID: string): Node =>
    ({
      ID,
      Spec: { Role: ID === "w" ? "worker" : "manager" },
      Status: { State: "ready" },
      ...(ID !== "w" && {
        ManagerStatus: { Leader: ID === "L", Reachability: ID === "u" ? "unreachable" : "reachable" },
      }),
    }) as Node
  const restartFirst = (kinds: string) => () => checkQuorumWithout(node(kinds.charAt(0)), [...kinds].map(node))

  it("takes broken nodes first, then workers, followers and the leader", () => {
    expect([..."Lwfu"].sort((a, b) => upgradeRank(node(a)) - upgradeRank(node(b))).join("")).toBe("uwfL")
  })

  /** After its kind, a node has o for an older release, p for the previous one or n for this one. It is left out with -, and down with !. */
  function checkOf(cluster: string, release: string): () => void {
    const releases: Record<string, string> = { o: "0.12.0", p: oldestPeer, n: drydockVersion }
    const words = cluster.split(" ")
    const nodes = words.map((word): Node => {
      const Labels = { [releaseLabel]: releases[word.charAt(1)] ?? "" }
      const Status = { State: word.includes("!") ? "down" : "ready" } as const
      return {
        ...node(word.charAt(0)),
        Status,
        Description: { ...unknownDescription, Engine: { EngineVersion: "", Labels } },
      }
    })
    const upgraded = nodes.filter((_, at) => !words[at]?.includes("-"))
    return () => checkReleases(release, upgraded, nodes)
  }

  it.each(["Lo fo fo", "Lo wo", "Lo- wo", "Lp fp fo", "Lp wo-"])(
    "is refused where it would cut off a node: %s",
    (cluster) => {
      expect(checkOf(cluster, drydockVersion)).toThrow(waysToUpgrade)
      expect(checkOf(cluster, oldestPeer)).not.toThrow()
    },
  )

  it.each(["Lp fp fn wp", "Lo", "Lp wo", "Lp wo!-", "Ln fn uo wo-"])(
    "goes on where it cuts off no node: %s",
    (cluster) => {
      expect(checkOf(cluster, drydockVersion)).not.toThrow()
    },
  )

  it("with the Debian package alone has the same oldest release", () => {
    expect(readFileSync("packaging/debian/preinst", "utf8")).toContain(`oldest=${oldestPeer}\n`)
  })

  it("restarts no manager that the quorum needs while another is down", () => {
    for (const kinds of ["fLu", "Lffu", "fLfuu"]) expect(restartFirst(kinds), kinds).toThrow("lose the quorum")
    for (const kinds of ["L", "fL", "fLf", "uLf", "wLfu", "fLffu"]) expect(restartFirst(kinds), kinds).not.toThrow()
  })
})

it("a deploy to a host that is only in Docker's own swarm says so", async () => {
  const body = { Swarm: { LocalNodeState: "inactive" }, SwarmModeWarning: swarmModeWarning }
  const stdin = "services: { web: { image: nginx } }"
  const { stderr } = await drydock(["stack", "deploy", "-c", "-", "shop"], { "GET /info": { body } }, { stdin })
  expect(stderr).toContain("sudo drydock swarm init")
})

it("a demotion is sent again if a new leader has written to the node meanwhile", async () => {
  let Index = 0
  const { stdout } = await drydock(["node", "demote", "b"], {
    "GET /nodes/b": () => ({ body: { ID: "b", Version: { Index: ++Index }, Spec: { Role: "manager" } } }),
    "POST /nodes/b/update": ({ query }) =>
      query.version === "2" ? {} : { status: 500, body: { message: "update out of sequence" } },
  })
  expect(stdout).toBe("Manager b demoted in the swarm.\n")
})
