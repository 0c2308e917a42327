import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Result from "effect/Result"
import * as Scope from "effect/Scope"
import { expect, it } from "vitest"
import type { Answer } from "../../../../core/errors.ts"
import { defaultClusterSpec } from "../../../../core/model/cluster.ts"
import type { Node } from "../../../../core/model/node.ts"
import { credentialsOf } from "../../../../nodes/daemon/platform/credentials.ts"
import type { Envelope } from "../../../../nodes/protocol/envelope.ts"
import { makeLinks } from "../../../../nodes/transport/links/live-links.ts"
import { until } from "../../../support/eventually.ts"
import { LiveWorld } from "../live-world.ts"

const done = <A>(ask: (reply: (answer: Answer<A>) => void) => void): Promise<A> =>
  new Promise((resolve, reject) =>
    ask((answer) => (Result.isSuccess(answer) ? resolve(answer.success) : reject(new Error(answer.failure.message)))),
  )

it("a demoted manager cannot remove members or command agents with its old certificate", async () => {
  const world = new LiveWorld(4)
  await world.start()
  const [first, second, third, worker] = world.machines.map(({ daemon }) => daemon.node)
  if (!first || !second || !third || !worker) throw new Error("no machines")
  const addresses = world.machines.map(({ address }) => ({ listenAddr: `${address}:2377`, advertiseAddr: address }))
  const defaults = { dataPathPort: 0, forceNewCluster: false, defaultAddrPool: [], subnetSize: 0 }
  const settings = { ...defaults, spec: defaultClusterSpec, availability: "active" as const }
  await done<string>((reply) => first.init({ ...settings, listenAddr: "", advertiseAddr: "", ...addresses[0] }, reply))
  const swarm = await done<unknown>((reply) => first.control.request({ op: "swarm.inspect" }, reply))
  // What answers swarm.inspect has the tokens.
  const { JoinTokens } = swarm as { JoinTokens: { Manager: string; Worker: string } }
  const remoteAddrs = [addresses[0]?.listenAddr ?? ""]
  for (const [at, node] of [second, third, worker].entries()) {
    const token = node === worker ? JoinTokens.Worker : JoinTokens.Manager
    const request = { listenAddr: "", advertiseAddr: "", ...addresses[at + 1], remoteAddrs, token }
    await done<null>((reply) => node.join({ ...request, availability: "active" }, reply))
  }
  const kept = third.identity
  const credentials = kept && credentialsOf(kept)
  if (!kept?.raftId || !credentials) throw new Error("no certificate")
  const name = kept.nodeId
  const { Version, Spec } = (await done<unknown>((reply) =>
    first.control.request({ op: "node.inspect", name }, reply),
  )) as Node
  const update = { op: "node.update", name, version: Version.Index, spec: { ...Spec, Role: "worker" } } as const
  await done<unknown>((reply) => first.control.request(update, reply))
  await until(() => third.identity?.role === "worker")
  await world.machines[2]?.crash()

  const scope = Scope.makeUnsafe()
  const seen: Array<Envelope> = []
  const ignore = () => {}
  const handlers = {
    envelope: (_: unknown, said: Envelope) => seen.push(said),
    up: ignore,
    down: ignore,
    stream: ignore,
  }
  const links = await Effect.runPromise(
    Scope.provide(makeLinks({ credentials, removed: () => false, handlers }), scope),
  )
  const obeyed = worker.agent?.manager
  for (const [at, node] of [first, second].entries()) {
    const to = node.identity?.nodeId ?? ""
    links.setAddress(to, addresses[at]?.listenAddr ?? "")
    const say = (envelope: Envelope) => links.send(to, envelope)
    say({ kind: "raft", member: kept.raftId, message: { type: "removed", term: 1 } })
    say({ kind: "dispatch", message: { type: "redirect", leader: name, managers: [{ nodeId: name, addr: "" }] } })
    // The one that is answered: so all before it was read.
    say({ kind: "raft", member: kept.raftId, message: { type: "heartbeat", term: 99, commit: 0, round: 1 } })
  }
  await until(() => seen.filter((said) => said.kind === "raft" && said.message.type === "removed").length >= 2)
  await new Promise((resolve) => setTimeout(resolve, 500))
  expect([first, second].map((node) => node.manager?.isMember)).toEqual([true, true])
  expect([first, second, worker].map((node) => node.agent?.manager)).not.toContain(name)
  expect(worker.agent?.manager).toBe(obeyed)
  expect(await done<unknown>((reply) => second.control.request({ op: "node.list", filters: {} }, reply))).toHaveLength(
    4,
  )
  await Effect.runPromise(Scope.close(scope, Exit.void))
  await world.end()
})
