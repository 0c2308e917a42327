import { execFileSync, spawnSync } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Result from "effect/Result"
import { expect, it } from "vitest"
import type { FlagTable } from "../../../cli/args/flag.ts"
import { type ParsedArgs, parseArgs } from "../../../cli/args/parse.ts"
import { command } from "../../../cli/rehearse/command.ts"
import { action, stepEnvironment } from "../../support/action.ts"

const flags: FlagTable = command.flags

/** The command line that the action makes of these inputs, as the command reads it. */
function passedOn(inputs: Readonly<Record<string, string>>): ParsedArgs {
  const script =
    'import("./packaging/action/inputs.mjs").then((it) => console.log(JSON.stringify(it.rehearseArguments())))'
  const printed = execFileSync(process.execPath, ["--eval", script], { env: stepEnvironment(inputs), stdio: "pipe" })
  return Result.getOrThrow(parseArgs(JSON.parse(String(printed)), flags))
}

it("the action has an input for each option of rehearse, and passes it on", () => {
  expect(Object.keys(action.inputs)).toEqual(expect.arrayContaining(Object.keys(flags)))
  const all = Object.fromEntries(Object.entries(flags).map(([name, { implied }]) => [name, implied ?? "2"]))
  // JSON takes the place of Markdown, which is the default.
  expect([...passedOn(all).changed, ...passedOn({}).changed].sort()).toEqual(Object.keys(flags).sort())
})

it("the action takes a value from each line of an input, whatever it looks like", () => {
  expect(passedOn({ file: "my stack.yml\r\n\n  --fix\n" }).flags).toMatchObject({
    file: ["my stack.yml", "--fix"],
    fix: false,
  })
})

it("the action refuses a switch that is neither true nor false", () => {
  expect(() => passedOn({ offline: "yes" })).toThrow("the input offline takes true or false")
})

it("the action's result is an error when it refuses an input", ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-action-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const env = { ...stepEnvironment({ offline: "yes" }), GITHUB_OUTPUT: join(folder, "outputs") }
  expect(spawnSync(process.execPath, ["packaging/action/main.mjs"], { env }).status).toBe(1)
  expect(readFileSync(env.GITHUB_OUTPUT, "utf8")).toBe("result=error\n")
})
