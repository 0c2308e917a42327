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

it("every compose command is tested on real and on simulated engines", () => {
  const { compose } = root.commands
  if (compose === undefined || !isGroup(compose)) throw new Error("there is no compose")
  const names = Object.keys(compose.commands).sort()
  for (const known of [played(false), played(true)]) expect(names.filter((name) => !known.has(name))).toEqual([])
})
