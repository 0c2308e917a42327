// Checks the conventions that Biome has no rule for.
import { execFileSync } from "node:child_process"
import { existsSync, readFileSync } from "node:fs"

const rules = [
  {
    pattern: /\bEffect\.ignore\b/,
    appliesTo: (file) => /^(nodes|client)\//.test(file),
    message: "discarded error: use orReport, and name the errors that are expected",
  },
  {
    pattern: /\.\.\.\{/,
    appliesTo: () => true,
    message: "spread of an object literal: write its members in place",
  },
  {
    pattern: /[eE]ngine\??\.get[<(]|\.(get|post|delete)</,
    // Two files only pass responses on.
    appliesTo: (file) =>
      /^(cli|client|rehearsal|web)\//.test(file) && !/^client\/(api\/|poll\.ts$)|\/recording\.ts$/.test(file),
    message: "unchecked response: use a function of client/api",
  },
]

const listed = ["ls-files", "--cached", "--others", "--exclude-standard", "*.ts", "*.tsx", "*.mjs"]
let errors = 0
for (const file of execFileSync("git", listed, { encoding: "utf8" }).split("\n")) {
  if (file.includes("/fixtures/") || !existsSync(file)) continue
  const own = rules.filter(({ appliesTo }) => appliesTo(file))
  for (const [i, line] of readFileSync(file, "utf8").split("\n").entries()) {
    for (const { message } of own.filter(({ pattern }) => pattern.test(line))) {
      console.error(`${file}:${i + 1}: ${message}`)
      errors++
    }
  }
}
console.log(`${errors} broken conventions`)
process.exitCode = errors > 0 ? 1 : 0
