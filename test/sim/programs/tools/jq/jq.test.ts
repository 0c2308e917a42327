import { readFileSync } from "node:fs"
import { expect, test } from "vitest"
import { runSimulated } from "../../../docker/small-kernel.ts"

/** An input, then options and programs, each with what jq 1.6 printed and its exit code. */
const [input = "", ...recorded] = readFileSync("test/sim/programs/fixtures/jq-1.6.txt", "latin1").split(/^> /m)

test.each(recorded.map((text) => text.split(/\n(.*)/s)))("jq %s does what jq 1.6 did", (line = "", expected) => {
  const [, options = "", program = ""] = /^((?:-\w )*)(.*)/.exec(line) ?? []
  const argv = ["sh", "-c", `apk add jq > /dev/null; jq ${options} "$0"`, program]
  const { stdout, exitCode } = runSimulated(argv, { image: "alpine", stdin: input })
  expect(`${stdout}exit ${exitCode}\n`).toBe(expected)
})

test.each([
  ["jq -nc --arg a 1 --argjson b 2 '{$a, $b}'", '{"a":"1","b":2}\n', 0],
  ["echo 1 2 | jq -s add; echo a | jq -R .; A=b jq -nr env.A", '3\n"a"\nb\n', 0],
  ["jq -nc --arg a 1 '$ARGS.named | walk(if . == \"1\" then 2 else . end)'", '{"a":2}\n', 0],
  [
    `jq -nc '"v12" | [capture("(?<n>[0-9]+)"), index("2"), IN("a"), ([5, 6] | index(6), @json)]'`,
    '[{"n":"12"},2,false,1,"[5,6]"]\n',
    0,
  ],
  ["echo '<html>' | jq .", "", 2],
  [
    `jq -nac '["\\u00e9"]'; echo 1 2 > f; jq -nc --slurpfile a f --rawfile b f '[$a, $b]'`,
    '["\\u00e9"]\n[[1,2],"1 2\\n"]\n',
    0,
  ],
  ["echo '[1]' | jq --stream .", "", 2],
  ["jq -n '[range(1e9)]'", "", 5],
  ["jq -n 'def again: again; again'", "", 5],
])("%s prints %j and ends with %i", (script, stdout, exitCode) => {
  expect(runSimulated(["sh", "-c", `apk add jq > /dev/null; ${script}`], { image: "alpine" })).toMatchObject({
    stdout,
    exitCode,
  })
})
