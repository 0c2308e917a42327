import { expect, it } from "vitest"
import { root } from "../../cli/commands.ts"
import { find } from "../../cli/find.ts"
import { isGroup } from "../../cli/table.ts"
import { drydock } from "./helper.ts"

it.each([
  ["status", "why"],
  ["ls", "service ls"],
  ["list", "stack ls"],
  ["scale web=3", "service scale"],
  ["drain worker1", "node drain"],
  ["rollback", "stack rollback"],
  ["node kill worker1", "machine crash"],
  ["machine kill worker1", "machine crash"],
  ["machine drain worker1", "node drain"],
  ["node add", "machine create"],
  ["raft log", "watch --view raft"],
  ["raft status", "watch --view raft"],
])("'drydock %s' does nothing, and points to '%s'", async (line, meant) => {
  const { exitCode, stderr, seen } = await drydock(line.split(" "))
  expect([exitCode, seen]).toEqual([1, []])
  const [, hints = ""] = /Did you mean(.*?)\n\n/s.exec(stderr) ?? []
  expect(hints).toContain(`drydock ${meant}`)
  for (const [, words = ""] of hints.matchAll(/(?:^ {2}|')drydock((?: [a-z][\w-]*)+)/gm))
    expect(isGroup(find(root, words.trim().split(" ")).entry), words).toBe(false)
})
