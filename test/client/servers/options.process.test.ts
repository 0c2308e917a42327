import { execFileSync } from "node:child_process"
import { expect, it } from "vitest"
import { environmentAsExports } from "../../../client/servers/facts.ts"

// The values are those of systemd.exec(5), "EnvironmentFile=".
it.each([
  ['A=curl -d "$MESSAGE" https://x/?a&b; `id` $(id)  ', 'curl -d "$MESSAGE" https://x/?a&b; `id` $(id)'],
  [`A='curl -d "$MESSAGE" \\n'`, 'curl -d "$MESSAGE" \\n'],
  ['A="it\'s \\"$HOME\\" \\$ \\n"', 'it\'s "$HOME" $ \\n'],
  ["A=it's\\ here", "it's here"],
  ["  A = one \\\ntwo", "one two"],
  ["A='one\nB=two'", "one\nB=two"],
  ["A=1\n# A=2\n;A=3\nnonsense", "1"],
  ["A=1\r\nA=\r", ""],
])("the daemon's option %j is read as systemd reads it", (file, value) => {
  const script = `eval "$(awk '${environmentAsExports}')"; printenv A`
  expect(execFileSync("sh", ["-c", script], { input: `${file}\n`, encoding: "utf8" })).toBe(`${value}\n`)
})
