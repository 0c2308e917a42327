import { describe, expect, it } from "vitest"
import { root } from "../../cli/commands.ts"
import { type Group, isGroup } from "../../cli/table.ts"
import { drydock } from "./helper.ts"

/** They begin something that goes on, or touch this machine: no name of theirs is asked for. */
const lasting = new Set(["chaos", "daemon", "down", "install-plugins", "migrate", "sim", "up", "watch"])

const leaves = (group: Group, path: ReadonlyArray<string> = []): ReadonlyArray<ReadonlyArray<string>> =>
  Object.entries(group.commands).flatMap(([name, entry]) => {
    if (path.length === 0 && lasting.has(name)) return []
    return isGroup(entry) ? leaves(entry, [...path, name]) : [[...path, name]]
  })

describe("a missing or unknown argument", () => {
  it.each(leaves(root).map((path) => [path.join(" "), path] as const))(
    "causes no stack trace in drydock %s",
    async (_, path) => {
      for (const operands of [[], ["nope"], ["nope=1"], ["nope", "/nope"], ["-c", "/nope", "nope"], ["-f", "/nope"]]) {
        const { stdout, stderr } = await drydock([...path, ...operands], {}, { onSleep: (_, interrupt) => interrupt() })
        expect(stdout + stderr).not.toMatch(/^ +at .*:\d+:\d+/m)
      }
    },
  )
})
