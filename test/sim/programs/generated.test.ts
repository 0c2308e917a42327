import * as fc from "fast-check"
import { describe, expect, test } from "vitest"
import { runSimulated } from "../docker/small-kernel.ts"
import { busybox, runReal } from "./busybox.ts"

const name = fc.constantFrom("a", "b", "c")
const word = fc.oneof(
  fc.constantFrom("x", "two words", "a:b:c", "", "*", "$", "-n", "1", "07", "f.txt"),
  fc.integer({ min: -3, max: 12 }).map(String),
)
const quoted = word.map((text) => `'${text}'`)

/** Expansions in all their places. */
const expansion = fc.oneof(
  name.map((a) => `$${a}`),
  name.map((a) => `"$${a}"`),
  fc
    .tuple(
      name,
      fc.constantFrom(":-", "-", ":+", "+", "#", "##", "%", "%%"),
      fc.constantFrom("x", "*:", ":*", "'a b'", "?", "$b"),
    )
    .map(([a, operator, operand]) => `\${${a}${operator}${operand}}`),
  fc
    .tuple(name, fc.constantFrom(":-", "%", "#"), fc.constantFrom("d e", "x", "*"))
    .map(([a, operator, operand]) => `"\${${a}${operator}${operand}}"`),
  name.map((a) => `\${#${a}}`),
  fc.constantFrom("$#", '"$@"', "$*", '"$*"', "$(echo s t)", '"$(printf "u\\n\\n")"', "$((2 + 3 * 4))", "$?", "$1"),
  quoted,
)
const echo = fc.array(expansion, { maxLength: 3 }).map((words) => `printf '[%s]' x ${words.join(" ")}; echo`)

const statement: fc.Arbitrary<string> = fc.letrec<{ statement: string; list: string; test: string }>((tie) => ({
  test: fc.oneof(
    fc.tuple(name, word).map(([a, text]) => `[ "$${a}" = '${text}' ]`),
    name.map((a) => `[ -n "$${a}" ]`),
    fc.constantFrom("true", "false", "! true", "(exit 3)", "echo q | grep -q q", "[ -f f.txt ]"),
  ),
  list: fc.array(tie("statement"), { minLength: 1, maxLength: 3 }).map((all) => all.join("; ")),
  statement: fc.oneof(
    { depthSize: "small", withCrossShrink: true },
    echo,
    fc.tuple(name, expansion).map(([a, value]) => `${a}=${value.replace(/\$[*@]/, "$1")}`),
    fc.tuple(tie("test"), tie("list"), tie("list")).map(([test, yes, no]) => `if ${test}; then ${yes}; else ${no}; fi`),
    fc
      .tuple(name, fc.array(expansion, { maxLength: 3 }), tie("list"))
      .map(([a, words, body]) => `for ${a} in ${words.join(" ")}; do ${body}; done`),
    fc
      .tuple(name, expansion, tie("list"))
      .map(
        ([a, pattern, body]) => `case "$${a}" in ${pattern.replace(/"\$@"|\$@/, "x")}) ${body};; *) echo other;; esac`,
      ),
    fc
      .tuple(tie("test"), fc.constantFrom("&&", "||"), tie("statement"))
      .map(([test, operator, next]) => `${test} ${operator} { ${next}; }`),
    fc
      .tuple(tie("list"), fc.constantFrom("cat", "sort", "wc -l", "tr x y", "head -n 1"))
      .map(([list, tool]) => `{ ${list}; } | ${tool}`),
    tie("list").map((list) => `( ${list})`),
    fc.tuple(fc.constantFrom("set --", "set -- p 'q r'", "shift 2>/dev/null", "touch f.txt", "IFS=:", "unset a")),
  ) as fc.Arbitrary<string>,
})).statement

describe.runIf(busybox)("a randomly generated script", () => {
  test("does what it does in busybox's shell", () => {
    fc.assert(
      fc.property(fc.array(statement, { minLength: 1, maxLength: 5 }), (statements) => {
        const script = `a=1 b='x y' c=a:b:c; set -- 'one two' three\n${statements.join("\n")}`
        const { stdout, exitCode } = runSimulated(["sh", "-c", script], { directory: "/srv" })
        const real = runReal(script)
        expect({ stdout, exitCode }).toEqual({ stdout: real.stdout, exitCode: real.exitCode })
      }),
      { numRuns: Number(process.env.SCRIPTS ?? 100) },
    )
  })
})
