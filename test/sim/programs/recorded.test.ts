// Each file in recorded/ has inputs, each followed by what the real program answered. After "> " the simulation must answer the same.
// After "? " it must answer the same or say "not simulated" on stderr.
//
// DRYDOCK_RECORD_USERLAND=1 records the answers again. That needs Debian 12's bash, dash, busybox, python3, nginx, psql, mariadb and redis-cli on
// PATH, and servers whose data may be deleted: at PGHOST, MYSQL_UNIX_PORT, REDIS_PORT and MONGO_PORT.
import { readFileSync, writeFileSync } from "node:fs"
import { describe, expect, test } from "vitest"
import { bytesOf, textOf } from "../../../core/files/bytes.ts"
import { FileSystem } from "../../../sim/docker/files/file-system.ts"
import { FileTree } from "../../../sim/docker/files/file-tree.ts"
import { type Document, documentOf, listOf } from "../../../sim/programs/applications/mongo/bson.ts"
import { replyOf, runCommand } from "../../../sim/programs/applications/mongo/commands.ts"
import { ByHand } from "../docker/by-hand.ts"
import { askRealMongo, type Outcome, runReal, type Subject, subjects } from "./recorded/real-programs.ts"

interface Case {
  readonly mayRefuse: boolean
  readonly input: string
  readonly answer: string
}

/** Answers are indented by two spaces. */
async function casesIn(name: string, record: (input: string) => Promise<string> | string): Promise<Array<Case>> {
  const path = new URL(`recorded/${name}.txt`, import.meta.url)
  const found = [...readFileSync(path, "utf8").matchAll(/^([>?]) (.*)\n((?: {2}[^\n]*\n)*)/gm)]
  const cases: Array<Case> = []
  for (const [, mark, input = "", recorded = ""] of found) {
    const answer = process.env.DRYDOCK_RECORD_USERLAND ? await record(input) : recorded.replace(/^ {2}/gm, "")
    cases.push({ mayRefuse: mark === "?", input, answer })
  }
  const text = cases.map((one) => `${one.mayRefuse ? "?" : ">"} ${one.input}\n${one.answer.replace(/.*\n/g, "  $&")}`)
  if (process.env.DRYDOCK_RECORD_USERLAND) writeFileSync(path, text.join(""))
  return cases
}

function answerText({ stdout, stderr, exitCode }: Outcome, { error = /(?!)/g }: Subject): string {
  const errors = stderr.match(error)?.map((line) => `${line}\n`) ?? []
  const output = stdout.replace(/[ \r]+$/gm, "").replace(/[^\n]$/, "$&\n")
  return `${output}${errors.join("")}${exitCode === 0 ? "" : `[exit code ${exitCode}]\n`}`
}

let execs = 0

function runSimulated(host: ByHand, script: string): Outcome {
  const execId = `case${++execs}`
  const argv = ["sh", "-c", `mkdir /tmp/${execId}; cd /tmp/${execId}; exec bash -c "$0"`, script]
  host.send({ op: "exec", execId, containerId: "it", argv })
  const exitCode = host.until(() => host.engine.execResult(execId)?.exitCode, 60_000)
  const written = (name: string): string =>
    textOf(
      (host.engine.execResult(execId)?.prints ?? []).map(({ stream, data }) => (stream === name ? data : "")).join(""),
    )
  return { stdout: written("stdout"), stderr: written("stderr"), exitCode }
}

for (const [name, subject] of Object.entries(subjects)) {
  const cases = await casesIn(name, (input) => answerText(runReal(subject.script(input)), subject))
  describe(`${name} gives the real answer or says that it is not simulated`, () => {
    let host: ByHand | undefined
    test.for(cases.map((one) => [one.input, one] as const))("%s", ([, { input, answer, mayRefuse }]) => {
      host ??= new ByHand().up("it", subject.image, {
        Env: subject.env,
        ...(!subject.isServer && { Cmd: ["sleep", "inf"] }),
      })
      const outcome = runSimulated(host, subject.script(input))
      if (mayRefuse && outcome.stderr.includes("not simulated")) return
      expect(answerText(outcome, subject), outcome.stderr).toBe(answer)
      expect(outcome.stderr).not.toContain("not simulated")
    })
  })
}

const commandsIn = (input: string): ReadonlyArray<Document> =>
  input.split(" ## ").map((text) => ({ ...JSON.parse(bytesOf(text)), $db: "t" }))

/** The part of a reply that a driver passes on. Fields are sorted: a projection may order them in any way. */
function replyText(reply: Document): string {
  const { cursor, n, nModified, values, writeErrors, code } = reply
  const error = code ?? documentOf(listOf(writeErrors)[0]).code
  const essence = error ? { error } : { found: documentOf(cursor).firstBatch, n, nModified, values }
  const sorted = (_: string, value: unknown): unknown =>
    value?.constructor === Object
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value
  return `${textOf(JSON.stringify(essence, sorted))}\n`
}

const mongoCases = await casesIn("mongo", async (input) => {
  await askRealMongo({ dropDatabase: 1, $db: "t" })
  let answer = ""
  for (const command of commandsIn(input)) answer += replyText(await askRealMongo(command))
  return answer
})

describe("MongoDB gives the real answer or says that it is not simulated", () => {
  test.for(mongoCases.map((one) => [one.input, one] as const))("%s", ([, { input, answer, mayRefuse }]) => {
    const files = new FileSystem([{ path: "/", tree: new FileTree() }], () => 0)
    const said: Array<unknown> = []
    const host = { files, now: 0, hostname: "it", env: new Map(), network: undefined, log: said.push.bind(said) }
    const replies = commandsIn(input).map((command) => replyOf(() => runCommand(host, command)))
    if (mayRefuse && [...said, ...replies.map(({ errmsg }) => errmsg)].join().includes("not simulated")) return
    expect(replies.map(replyText).join("")).toBe(answer)
  })
})
