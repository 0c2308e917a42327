import { Duplex, PassThrough } from "node:stream"
import * as Effect from "effect/Effect"
import { expect, it } from "vitest"
import { mayExamine, NetworkDoctor } from "../../../../nodes/daemon/network/network-doctor.ts"
import type { NetworkReport } from "../../../../nodes/network/doctor/diagnose.ts"

/**
 * Nodes on two networks, of which one is encrypted. On the other, kernels hear what `isHeard` says. Daemons answer
 * unless they are down.
 */
class Nodes {
  isHeard = (_from: string, _to: string): boolean => true
  readonly down = new Set<string>()
  readonly warnings: Array<string> = []
  readonly doctors = new Map(["a", "b", "c"].map((id) => [id, this.#doctor(id)]))

  examine() {
    const nodes = [...this.doctors.keys()].map((nodeId) => ({ nodeId, name: nodeId }))
    return Effect.runPromise(this.doctors.get("a")?.examine("front", nodes) ?? expect.unreachable())
  }

  async check(): Promise<ReadonlyArray<string>> {
    this.warnings.length = 0
    await Effect.runPromise(this.doctors.get("a")?.check ?? Effect.void)
    return [...this.warnings]
  }

  #report(to: string, isTunnelled: boolean): NetworkReport {
    const others = ["a", "b", "c"].filter((id) => id !== to)
    return {
      device: { local: "192.0.2.1", port: 4789, mtu: 1_450 },
      peers: others.map((nodeId) => ({
        nodeId,
        dataPathAddr: "192.0.2.2",
        isTunnelled,
        received_bytes: isTunnelled || this.isHeard(nodeId, to) ? 1_450 : 0,
      })),
      conflicts: [],
    }
  }

  #doctor(id: string): NetworkDoctor {
    return new NetworkDoctor({
      nodeId: () => id,
      missing: undefined,
      examiner: () => ({
        networks: ["front", "vault"],
        ping: () => Effect.void,
        silentPeers: () => ["a", "b", "c"].filter((other) => other !== id),
        probe: () => Effect.void,
        probePorts: () => Effect.succeed({}),
        report: (networkId) => Effect.sync(() => this.#report(id, networkId === "vault")),
      }),
      open: (to, header) => {
        const [there, back] = [new PassThrough(), new PassThrough()]
        if (this.down.has(to)) back.on("error", () => undefined).destroy(new Error("no way"))
        else this.doctors.get(to)?.take(header, Duplex.from({ readable: there, writable: back }))
        return Duplex.from({ readable: back, writable: there })
      },
      warn: (message) => this.warnings.push(message),
    })
  }
}

it("the doctor queries all nodes on a network, and reports unreachable ones and lost packets", async () => {
  const nodes = new Nodes()
  expect((await nodes.examine()).findings).toEqual([])
  nodes.isHeard = (_, to) => to !== "b"
  nodes.down.add("c")
  expect((await nodes.examine()).findings).toEqual([
    "c does not answer: its daemon is not running, or the leader cannot reach it",
    expect.stringMatching(/^no packet from a arrives at b/),
  ])
})

it("a node says once that nothing arrives from another, and again when that comes back", async () => {
  const nodes = new Nodes()
  expect(await nodes.check()).toEqual([])
  nodes.isHeard = (from) => from !== "b"
  expect(await nodes.check()).toEqual([])
  expect(await nodes.check()).toEqual([expect.stringMatching(/^no packet from node b .* open UDP port 4789/)])
  expect(await nodes.check()).toEqual([])
  nodes.isHeard = () => true
  await nodes.check()
  nodes.isHeard = (from) => from !== "b"
  await nodes.check()
  expect(await nodes.check()).toHaveLength(1)
})

it("a node that is down is not reported as a blocked port", async () => {
  const nodes = new Nodes()
  nodes.isHeard = (from) => from !== "b"
  nodes.down.add("b")
  for (let i = 0; i < 3; i++) expect(await nodes.check()).toEqual([])
})

it("only managers and the nodes on a network may ask about it", () => {
  const isManager = (id: string) => id === "manager"
  const examiner = { isOn: (networkId: string, nodeId: string) => networkId === "front" && nodeId === "member" }
  const ask = (nodeId: string, networkId: unknown) =>
    mayExamine(nodeId, { type: "doctor", networkId }, isManager, examiner)
  expect(["manager", "member", "other"].map((nodeId) => ask(nodeId, "front"))).toEqual([true, true, false])
  expect(["manager", "member"].map((nodeId) => ask(nodeId, "vault"))).toEqual([true, false])
  expect(ask("member", { toString: () => "front" })).toBe(false)
  expect(mayExamine("member", { type: "doctor", networkId: "front" }, isManager, undefined)).toBe(false)
})
