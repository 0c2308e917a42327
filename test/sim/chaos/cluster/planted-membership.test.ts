import { afterEach, describe, expect, it, vi } from "vitest"
import { Membership } from "../../../../nodes/manager/membership.ts"
import { CertificateRenewer } from "../../../../nodes/node/certificate-renewer.ts"
import { operationsIn } from "../../../../sim/chaos/cluster/operation.ts"
import { drawPlan } from "../../../../sim/chaos/cluster/plan.ts"
import { runPlan } from "../../../../sim/chaos/cluster/run.ts"
import { findSeed } from "../../../support/likely-seeds.ts"

/** The bug that is switched on in the functions replaced below, and how they are replaced. */
const { withBug, plant } = vi.hoisted(() => {
  let planted = ""
  return {
    plant: (bug: string) => {
      planted = bug
    },
    withBug:
      <Args extends Array<unknown>, Result>(
        bug: string,
        right: (...args: Args) => Result,
        wrong: (...args: NoInfer<Args>) => NoInfer<Result>,
      ): ((...args: Args) => Result) =>
      (...args) =>
        planted === bug ? wrong(...args) : right(...args),
  }
})

vi.mock(import("../../../../nodes/manager/controlapi/raft-ids.ts"), async (load) => {
  const { takeRaftId } = await load()
  return {
    takeRaftId: withBug("members' IDs are given again", takeRaftId, (tx, _) => {
      const taken = [...tx.all("nodes")].map(({ RaftID }) => RaftID)
      for (let id = 1; ; id++) if (!taken.includes(id)) return id
    }),
  }
})

vi.mock(import("../../../../nodes/manager/dispatcher/node-records.ts"), async (load) => {
  const module = await load()
  return {
    ...module,
    registerNode: withBug("removed nodes are let in", module.registerNode, (tx, registration) => {
      const { peer, description, addr } = registration
      if (tx.get("nodes", peer.id)) return module.registerNode(tx, registration)
      const Spec = { Role: peer.role, Availability: "active" as const, Labels: {} }
      tx.create("nodes", { ID: peer.id, Spec, Description: description, Status: { State: "ready", Addr: addr } })
    }),
  }
})

vi.mock(import("../../../../nodes/manager/consensus-group.ts"), async (load) => {
  const { groupOf, alive } = await load()
  return {
    alive: withBug("everybody counts as alive", alive, (group, _) => new Set(group.voters)),
    groupOf: withBug("everybody counts as alive", groupOf, (status) => {
      const group = groupOf(status)
      return { ...group, reachable: new Set(group.voters) }
    }),
  }
})

vi.mock(import("../../../../nodes/manager/controlapi/nodes.ts"), async (load) => {
  const module = await load()
  return {
    ...module,
    removeNode: withBug("managers can be removed", module.removeNode, (context, name, force) => {
      const node = context.tx.get("nodes", name)
      if (node?.RaftID === undefined) return module.removeNode(context, name, force)
      const { RaftID: _, ManagerStatus: __, ...rest } = node
      context.tx.update("nodes", { ...rest, Role: "worker", Spec: { ...node.Spec, Role: "worker" } })
      return module.removeNode(context, name, true)
    }),
  }
})

afterEach(() => {
  plant("")
  vi.restoreAllMocks()
})

const seeds_max = 1_000
const comesAndGoes: ReadonlySet<string> = new Set(Object.keys(operationsIn("membership")))
const kinds: ReadonlySet<string> = new Set([...comesAndGoes, ...Object.keys(operationsIn("machines"))])

/** Runs seeds with only their host and membership steps, until a checker finds the bug. Returns that checker's name. */
function find(bug: string): string | undefined {
  plant(bug)
  let kind: string | undefined
  const found = findSeed(seeds_max, (seed) => {
    const plan = drawPlan(seed)
    const steps = plan.steps.filter(({ act }) => kinds.has(act.kind))
    if (steps.some(({ act }) => comesAndGoes.has(act.kind))) kind = runPlan({ ...plan, steps }).failure?.kind
    return kind !== undefined
  })
  if (process.env.DRYDOCK_TABLE) console.log(`| ${bug} | ${found} (${kind}) |`)
  return kind
}

describe("a bug planted in membership is found", () => {
  it("a former Raft member's ID that is used again", () => {
    expect(find("members' IDs are given again")).toMatch(/membership|assertion/)
  })

  it("a removed node that is let in again", () => {
    // Their messages are not even heard otherwise.
    vi.spyOn(Membership.prototype, "isNode").mockReturnValue(true)
    expect(find("removed nodes are let in")).toBe("membership")
  })

  it("a change of the Raft group that counts unreachable members as alive", () => {
    expect(find("everybody counts as alive")).toMatch(/membership|eventually/)
  })

  it("manager nodes that are removed while they are Raft members", () => {
    expect(find("managers can be removed")).toBeTypeOf("string")
  })

  it("nodes that do not take the role that the managers assign", () => {
    vi.spyOn(CertificateRenewer.prototype, "setDesired").mockReturnValue()
    expect(find("nobody is promoted")).toBe("eventually")
  })
})
