import { readFileSync } from "node:fs"
import { expect, it } from "vitest"
import { root } from "../../../cli/commands.ts"
import { isGroup } from "../../../cli/table.ts"
import { scenarios } from "../../conformance/compose/all.ts"

/** Commands that scenarios play on all engines, or on a simulated one. */
const played = (isSimulated: boolean): ReadonlySet<string> =>
  new Set(
    scenarios
      .filter(({ realOnly }) => !isSimulated || realOnly === undefined)
      .flatMap(({ steps }) => steps.flatMap((step) => (typeof step === "string" ? step : (step[0] ?? ""))))
      .flatMap((line) => [...line.matchAll(/(?:^compose|\$COMPOSE)(?: -{1,2}[\w-]+(?: [\w.]+)??)* ([a-z]+)/g)])
      .map(([, command = ""]) => command),
  )

it("docs/compose.md names every command, and each is tested on real and on simulated engines", () => {
  const { compose } = root.commands
  if (compose === undefined || !isGroup(compose)) throw new Error("there is no compose")
  const names = Object.keys(compose.commands).sort()
  const sentence = /work on real and on simulated engines:([^.]*)/.exec(readFileSync("docs/compose.md", "utf8"))
  expect(sentence?.[1]?.match(/\w+/g)).toEqual(names)
  for (const known of [played(false), played(true)]) expect(names.filter((name) => !known.has(name))).toEqual([])
})
