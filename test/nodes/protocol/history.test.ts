import { expect, it } from "vitest"
import { describeActor } from "../../../nodes/protocol/history.ts"

it.for([
  [{ Program: "Docker-Client/28.2.2" }, "a docker user on manager1"],
  [{ Program: "Drydock-Watch/0.6.0", Address: "10.0.0.7" }, "a drydock user from 10.0.0.7 via manager1"],
  [{ Program: "alice/1" }, "a client (alice) on manager1"],
  [{ Program: "Docker-Client/28.2.2", Name: "alice" }, "alice on manager1"],
  [{}, "a client on manager1"],
] as const)("the history calls %j %s", ([actor, expected]) => {
  expect(describeActor({ ...actor, Via: "manager1" })).toBe(expected)
})
