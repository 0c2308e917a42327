// A new task may crash only because the same release restarts its database.

import { expect, it } from "vitest"
import { StackWorld } from "./stack-world.ts"

const rollsBack = { update_config: { failure_action: "rollback", order: "stop-first" } }
const services = (web: string, db: string) => ({
  web: { image: web, restart: "always", deploy: rollsBack },
  db: { image: db, restart: "always", deploy: rollsBack },
})

it.each([
  ["a project's task that exits while the database restarts gets another attempt", "deploy", "db:slow", "app:2"],
  ["a project's task that exits while the database runs fails its release", "deploy", "db:1", "app:1"],
  ["a stack's task that exits while the database restarts fails its update", "deployStack", "db:slow", "app:1"],
] as const)("%s", (_, deploy, db, expected) => {
  const world = new StackWorld()
  world.behaviours.set("db:slow", { start: 8_000 })
  world[deploy](services("app:1", "db:1")).after(10)
  world[deploy](services("app:2", db)).after(2).exit("web").after(60)
  expect(world.named("web").Spec.TaskTemplate.ContainerSpec?.Image).toBe(expected)
})
