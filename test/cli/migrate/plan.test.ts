import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { describe, expect, it } from "vitest"
import { bank, small, succeeded } from "./stacks.ts"
import { stack, TwoSwarms } from "./two-swarms.ts"

describe("the plan", () => {
  it.each([
    [
      "a volume that is neither pinned nor may have a home",
      "volumes: [vol:/v], deploy: { labels: { drydock.volume: per-node } }",
      "volumes: { vol: {} }",
      /s_a: it has s_vol on node\d.*--constraint-add/,
      "--any-host=s_a",
    ],
    [
      "a host port that is not pinned",
      "ports: [{ target: 80, published: 80, mode: host }]",
      "",
      /it has port 80 on/,
      "--any-host=s_a",
    ],
    ["an anonymous volume", "volumes: [/v]", "", /anonymous volume at \/v/, "--discard-anonymous-volumes"],
    [
      "a fixed subnet",
      "",
      "networks: { default: { ipam: { config: [{ subnet: 10.9.0.0/24 }] } } }",
      /fixed subnet 10.9.0.0/,
      "--new-subnets",
    ],
    [
      "a templated secret",
      "secrets: [k]",
      "secrets: { k: { file: k, template_driver: golang } }",
      /s_k is a template/,
      "--secret=s_k=k",
    ],
    [
      "a service that lacks tasks",
      "deploy: { replicas: 3, placement: { max_replicas_per_node: 1 } }",
      "",
      /2 of 3 tasks run/,
      "",
    ],
    ["a job at work", "deploy: { mode: replicated-job }", "", /wait until the job has finished/, ""],
  ])("refuses %s", async (_, keys, rest, reason, remedy) => {
    const site = new TwoSwarms({ s: stack({ a: keys }, rest) })
    writeFileSync(join(site.folder, "k"), "template")
    expect(await site.migrate()).toEqual({ exitCode: 1, output: expect.stringMatching(reason) })
    expect(site.writes).toBe(0)
    if (remedy) expect(await site.migrate("--dry-run", remedy)).toEqual(succeeded)
  })

  it("refuses an anonymous volume on a host that it does not reach", async () => {
    const a = "volumes: [/v], deploy: { placement: { constraints: [node.hostname==node2] } }"
    const site = new TwoSwarms({ s: stack({ a }) })
    site.reached = ["node1"]
    expect(await site.migrate("--dry-run")).toEqual({
      exitCode: 1,
      output: expect.stringContaining("anonymous volume at /v"),
    })
  })

  it("refuses volumes by slot whose numbers would change", async () => {
    const a = "volumes: [vol:/v], deploy: { replicas: 3, placement: { constraints: [node.hostname==node2] } }"
    const site = new TwoSwarms({ s: stack({ a }, 'volumes: { vol: { name: "v{{.Task.Slot}}" } }') })
    expect(await site.migrate("--dry-run")).toEqual(succeeded)
    site.rewrite = (text) => text.replaceAll('"Slot":2', '"Slot":4')
    expect((await site.migrate()).output).toMatch(/slots 1, 3, 4, .*service scale s_a=4/)
  })

  it("refuses secrets that no task on a host that it reaches could read", async () => {
    const site = new TwoSwarms({ bank })
    site.reached = ["node1"]
    site.old.act({ do: "drain", host: "node1" })
    site.old.run(15_000)
    expect((await site.migrate()).output).toMatch(/no active host is reachable.*Nothing was changed/s)
  })

  it("refuses mismatched or unreachable hosts, and unknown service or stack names", async () => {
    const site = new TwoSwarms({ small })
    const said = async (...args: ReadonlyArray<string>) => (await site.migrate(...args)).output
    expect(await said("--node", "node2=old://node1")).toContain("node2: old://node1 is the engine of another host")
    expect(await said("--node", "node2=old://node2,new://node1")).toContain("runs beside another engine")
    expect(await said("--node", "node2=old://node2,new://none")).toContain("Start it there: drydock daemon")
    expect(await said("--stop-first", "web")).toContain("the swarm has no service web")
    expect(await said("--until", "big")).toContain("there is no stack big")
    expect(site.writes).toBe(0)
  })

  it("refuses a service for which the simulation finds no suitable node", async () => {
    const reserves = (memory: string, more: string) =>
      stack({ web: `deploy: { resources: { reservations: { memory: ${memory} } }, ${more} }` })
    // The small ones came last and share a host. Coming first, they spread.
    const site = new TwoSwarms({ z: reserves("7G", ""), a: reserves("3G", "replicas: 2") })
    expect((await site.migrate()).output).toMatch(/z_web, in the simulation: no suitable node \(insufficient resources/)
  })

  it("names containers beside the swarm that would no longer see it", async () => {
    const site = new TwoSwarms({ small })
    const Mounts = [{ Source: "/var/run/docker.sock" }]
    site.rewrite = (text, url) =>
      url.endsWith("/containers/json") ? JSON.stringify([{ Names: ["/portainer"], Mounts }]) : text
    expect((await site.migrate("--dry-run")).output).toContain("the container portainer on node1 is not a task")
  })

  it("moves stacks together that share a network", async () => {
    const b = stack({ web: "networks: [a_default]" }, "networks: { a_default: { external: true } }")
    const site = new TwoSwarms({ a: small, b, c: stack({ web: "" }) })
    expect((await site.migrate("--dry-run")).output).toMatch(/1\. a, b \(together.*2\. c: no outage/s)
  })
})
