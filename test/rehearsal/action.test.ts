import { expect, it } from "vitest"
import { type Action, targetOf } from "../../rehearsal/action.ts"
import { settingsSchema } from "../../rehearsal/file/schema.ts"
import { type Footprint, isUntouched, servicesMovedInto } from "../../rehearsal/footprint.ts"
import { Rehearsal } from "../../rehearsal/rehearsal.ts"
import { nodesOf } from "../../sim/assumptions/nodes.ts"

interface SettingsSchema {
  readonly properties: {
    readonly tests: { readonly additionalProperties: { readonly items: { readonly properties: object } } }
  }
}

it("every kind of step in the file's schema has a known target", () => {
  const { tests } = (settingsSchema as unknown as SettingsSchema).properties
  const kinds = Object.keys(tests.additionalProperties.items.properties).filter((kind) => kind !== "expect")
  expect(kinds).toHaveLength(22)
  for (const kind of kinds) expect(() => targetOf({ [kind]: "worker1" } as unknown as Action)).not.toThrow()
  expect(targetOf({ isolate: ["worker1", "leader"] })).toEqual({ reach: "nodes", names: ["worker1", "leader"] })
  expect(targetOf({ scale: { web: 3 } })).toEqual({ reach: "services", names: ["web"] })
})

it("a step of an unknown kind is an error, both when it is run and when its target is looked up", () => {
  const step = { unplug: "worker1" } as unknown as Action
  const stack = { namespace: "a", networks: [], externalNetworks: [], secrets: [], configs: [], services: [] }
  const rehearsal = new Rehearsal({ seed: 1, nodes: nodesOf(1, 0), stack })
  expect(() => rehearsal.do(step)).toThrow('unknown kind of step: {"unplug":"worker1"}')
  const calm: Footprint = { leader: "manager1", places: new Map() }
  const scenario = { kind: "node lost", title: "worker1 is unplugged", steps: [step] } as const
  expect(() => isUntouched(scenario, calm, calm)).toThrow("unknown kind of step")
})

it("a scenario can reuse the cluster of an earlier one if the nodes that it touches are unchanged", () => {
  const place = (tasks: Readonly<Record<string, number>>) => ({
    spec: "web",
    tasks: new Map(Object.entries(tasks)),
    data: undefined,
  })
  const first: Footprint = { leader: "manager1", places: new Map([["web", place({ worker1: 1, worker2: 1 })]]) }
  const now: Footprint = { leader: "manager1", places: new Map([["web", place({ worker1: 1, worker3: 1 })]]) }
  const touched = (...steps: ReadonlyArray<Action>) => !isUntouched({ kind: "node lost", title: "", steps }, first, now)
  expect([touched({ crash: "worker1" }), touched({ crash: "worker2" })]).toEqual([false, true])
  expect([touched({ wait: 1 }), touched({ update: { web: {} } })]).toEqual([false, false])
  for (const step of [{ crash: "leader" }, { isolate: ["worker1"] }, { restart: "all" }, { drain: "node of web" }])
    expect(touched(step as Action)).toBe(true)
})

it("a node's loss can reuse a cluster in which a service has moved to that node, if that affects no other service", () => {
  const at = (node: string) => ({ spec: "", tasks: new Map([[node, 1]]), data: undefined })
  const footprint = (db: string): Footprint => ({
    leader: "m",
    places: new Map([
      ["web", at("a")],
      ["db", at(db)],
    ]),
  })
  const [first, now] = [footprint("b"), footprint("a")]
  const scenario = { kind: "node lost", title: "", node: "a", steps: [{ crash: "a" }] } as const
  expect(servicesMovedInto(scenario, first, now)).toEqual(["db"])
  expect([true, false].map((isAloof) => isUntouched(scenario, first, now, () => isAloof))).toEqual([true, false])
})
