import { describe, expect, it } from "vitest"
import { adviseOn, checkNoSecondCluster, describeOccupied } from "../../../../cli/machine/real/recovery.ts"
import type { SavedServer } from "../../../../client/servers/metadata.ts"
import type { Answer } from "../../../../client/servers/survey.ts"

const saved = (name: string): SavedServer => ({ name, ssh: `ssh://${name}.invalid`, nodeId: name, role: "manager" })
const cluster = { context: "own", servers: ["a", "b", "c"].map(saved) }

const silent = (name: string): Answer => ({ server: saved(name), state: "silent", reason: "no route" })
const locked = (name: string): Answer => ({ server: saved(name), state: "locked" })
const manager = (name: string, nodeId = name): Answer => ({
  server: saved(name),
  state: "manager",
  nodeId,
  address: "10.0.0.1",
  hasQuorum: false,
})

describe("the advice for a cluster that no manager serves", () => {
  it("forces a new cluster only on the last manager that answers", () => {
    expect(adviseOn(cluster, [silent("a"), manager("b"), silent("c")])).toMatch(/b\.invalid.*--force-new-cluster/)

    const cutOff = adviseOn(cluster, [manager("a"), manager("b"), silent("c")])
    expect(cutOff).toContain("a, b answer")
    expect(cutOff).not.toContain("--force-new-cluster")
  })

  it("names no restore that a manager of another swarm would prevent", () => {
    expect(adviseOn(cluster, ["a", "b", "c"].map(silent))).toContain("--restore")

    const reused = adviseOn(cluster, [silent("a"), manager("b", "other"), silent("c")])
    expect(reused).toMatch(/drydock --context own machine rm b$/)
    expect(reused).not.toContain("--restore")
  })
})

describe("a repeated restore", () => {
  it("does not advise leaving the swarm once that is saved", () => {
    for (const answer of [manager("a"), locked("a")])
      expect(describeOccupied("a", cluster, [answer])).not.toContain("swarm leave")
  })

  it("says how to start again after an interruption, also on a reinstalled server", () => {
    for (const answer of [silent("a"), manager("a", "other")])
      expect(describeOccupied("a", cluster, [answer])).toContain("swarm leave --force")
  })
})

it("of two restores at once, the second fails and says how to stop its cluster, also under a lost node's name", () => {
  const own = { name: "a", ssh: "ssh://second.invalid" }
  for (const first of [saved("new"), { ...saved("a"), ssh: "ssh://first.invalid" }])
    expect(() => checkNoSecondCluster(own, cluster, [first])).toThrow(/-H ssh:..second.invalid\S* swarm leave --force/)
  expect(() => checkNoSecondCluster(own, cluster, cluster.servers.slice(1))).not.toThrow()
})
