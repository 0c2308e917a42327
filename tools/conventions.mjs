// Checks the conventions that Biome has no rule for.
import { execFileSync } from "node:child_process"
import { existsSync, readFileSync } from "node:fs"

/** The start of a command in a message. A verb after the command's name shows that the name is a sentence's subject. */
const command = String.raw`(?<!Usage: +)\b(drydock|docker) (compose|deploy|why|stack|service|volume|node|network|machine|swarm|context|rm|stop|update|rehearse|down|up|-H|--context)\b`
const words = String.raw`([ =](?!(runs|has|ignores|exited) )([\w:/@-]|\.\w|\$\{[^{}]*\})+)*`
const unquotedValue = String.raw` \$\{(?!shellWords?\(|quoted[A-Z]|[\w.]+\.Number\})`

const rules = [
  {
    pattern: new RegExp(command + words + unquotedValue),
    appliesTo: (file) => /^(cli|client|compose|core|nodes|rehearsal|scheduler|sim)\//.test(file),
    message: "unquoted value in a suggested command: use shellWord, or a variable whose name starts with 'quoted'",
  },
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
