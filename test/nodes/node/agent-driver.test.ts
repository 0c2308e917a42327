import { expect, test } from "vitest"
import type { EngineCommand } from "../../../nodes/engine/engine.ts"
import { EngineCommands } from "../../../nodes/node/agent-driver.ts"

test("an agent that follows another one pauses and stops its own logs", () => {
  const given: Array<EngineCommand & { readonly number: number }> = []
  const commands = new EngineCommands({ engine: (number, command) => given.push({ ...command, number }) })
  const execute = (number: number, command: EngineCommand) => commands.execute({ type: "command", number, command })
  execute(1, { op: "list" })

  commands.restart()
  execute(1, { op: "logs", containerId: "web", follow: true })
  execute(2, { op: "logs-pause", command: 1, isPaused: true })
  execute(3, { op: "logs-stop", command: 1 })
  expect(given.slice(1)).toMatchObject([{ number: 2 }, { command: 2 }, { command: 2 }])
})
