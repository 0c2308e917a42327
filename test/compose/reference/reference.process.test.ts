// biome-ignore-all lint/suspicious/noTemplateCurlyInString: variables of environment files
import { spawnSync } from "node:child_process"
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { afterAll, describe, expect, it } from "vitest"
import { parse } from "yaml"
import { drydock } from "../../cli/helper.ts"

/*
 * What docker compose 5.5.1 answers to the projects of services.yml and projects.yml is in fixtures/answers.json. To ask it again:
 *   RECORD_COMPOSE=/path/to/docker-compose npx vitest run test/compose/reference
 */

interface Case {
  readonly args?: ReadonlyArray<string>
  readonly env?: Readonly<Record<string, string>>
  readonly files: Readonly<Record<string, string>>
}
type Answer = { readonly error: string } | { readonly config: string; readonly hash?: string }
type Topics = Readonly<Record<string, Readonly<Record<string, Case>>>>

const here = import.meta.dirname
const read = (name: string) => readFileSync(join(here, name), "utf8")

/** Files that services may name. */
const beside: Readonly<Record<string, string>> = {
  "a.env": 'A=a\nB=1 # c\nexport C="x $A"\nHOME\n',
  "b.env": "A=b\nD='$A'\n",
  "raw.env": "A='x'\nB=$A # no\n\n# c\nE\n",
  "digit.env": "2FA_SECRET=abc\n9=9\nA1=2\n",
  "quotes.env":
    'A="a\\nb"\nB=\'a\\nb\'\nC="multi\nline"\nD=it\'s\nE="a\\"b"\nF=a#b\nG= x  \nH: y\nI=${A:-d}\nJ=$$x\nK=\\$x\nL="\\$x"\n',
  "bad.env": "A=1\nB*=2\n",
  "space.env": "A B=1\n",
}

const ofServices = (): Topics => {
  const { around, services } = parse(read("services.yml"))
  const caseOf = (line: string): Case => {
    const image = line.startsWith("image:") ? "" : "    image: a\n"
    const text = `${around}services:\n  web:\n${image}    ${line}\n`
    return { env: { T: "tee" }, files: { ...beside, "compose.yaml": text } }
  }
  const topics = Object.entries<ReadonlyArray<string>>(services)
  return Object.fromEntries(
    topics.map(([topic, lines]) => [topic, Object.fromEntries(lines.map((line) => [line, caseOf(line)]))]),
  )
}

const ofProjects = (): Topics => {
  const topics = Object.entries<Readonly<Record<string, Case | string>>>(parse(read("projects.yml"), { merge: true }))
  const caseOf = (given: Case | string) => (typeof given === "string" ? { files: { "compose.yaml": given } } : given)
  return Object.fromEntries(
    topics.map(([topic, cases]) => [
      topic,
      Object.fromEntries(Object.entries(cases).map(([name, given]) => [name, caseOf(given)])),
    ]),
  )
}

const root = realpathSync(mkdtempSync(join(tmpdir(), "compose-reference-")))
afterAll(() => rmSync(root, { recursive: true }))

const place = ({ files }: Case, parent: string): string => {
  const directory = join(root, parent, "shop")
  rmSync(directory, { recursive: true, force: true })
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), text)
  }
  return directory
}

const environment = { HOME: "/home/me", DOCKER_CONFIG: "/nonexistent" }
const squash = (text: string): string => text.replace(/\s+/g, " ").trim()
/** Lists come in no order from Go's maps. */
const listed = /^--(services|volumes|networks|models|images|variables)$/
const normal = (text: string, directory: string, args: ReadonlyArray<string>): string => {
  const plain = text.replaceAll(directory, "<DIR>").replaceAll(dirname(directory), "<UP>")
  return args.some((arg) => listed.test(arg)) ? plain.split("\n").sort().join("\n") : plain
}

type Ask = (
  args: ReadonlyArray<string>,
  cwd: string,
  env: Readonly<Record<string, string>>,
) => Promise<{
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
}>

const answerOf = async (ask: Ask, one: Case): Promise<Answer> => {
  const directory = place(one, "first")
  const args = one.args ?? ["config"]
  const env = { ...environment, ...one.env }
  const { exitCode, stdout, stderr } = await ask(args, directory, env)
  if (exitCode !== 0) {
    const lines = stderr.replaceAll(`${directory}/`, "").split("\n")
    return { error: squash(lines.filter((line) => !line.startsWith("time=")).join(" ")) }
  }
  const config = normal(stdout, directory, args)
  if (args.at(-1) !== "config") return { config }
  const { stdout: hash } = await ask([...args, "--hash", "*"], directory, env)
  return { config, hash }
}

const recorder = process.env.RECORD_COMPOSE
const docker: Ask = async (args, cwd, env) => {
  const { status, stdout, stderr } = spawnSync(recorder ?? "", [...args], { cwd, env: { ...env }, encoding: "utf8" })
  return { exitCode: status ?? -1, stdout, stderr }
}
const ours: Ask = (args, cwd, env) => drydock(["compose", ...args], {}, { cwd, env })

const topics: Topics = { ...ofServices(), ...ofProjects() }

/** A digest that depends on where the project lies says nothing elsewhere. */
const withoutPlace = async (one: Case, answer: Answer): Promise<Answer> => {
  if (!("hash" in answer)) return answer
  const elsewhere = await docker([...(one.args ?? ["config"]), "--hash", "*"], place(one, "second"), {
    ...environment,
    ...one.env,
  })
  return elsewhere.stdout === answer.hash ? answer : { config: answer.config }
}

describe.runIf(recorder !== undefined)("docker compose", () => {
  it("is asked", async () => {
    const answers: Record<string, Answer> = {}
    for (const [topic, cases] of Object.entries(topics)) {
      for (const [name, one] of Object.entries(cases)) {
        answers[`${topic}: ${name}`] = await withoutPlace(one, await answerOf(docker, one))
      }
    }
    const lines = Object.entries(answers).map(
      ([name, answer]) => `  ${JSON.stringify(name)}: ${JSON.stringify(answer)}`,
    )
    writeFileSync(join(here, "fixtures", "answers.json"), `{\n${lines.join(",\n")}\n}\n`)
  })
})

/**
 * An error without the position that Go's YAML library puts in front. Ours has the file and line in another form, and
 * says "an array" for "a array".
 */
const causeIn = (error: string): string =>
  error.replace(/.*(construct errors: line \d+| at L\d+\.C\d+): /, "").replace(/must be a (?=[aeiou])/, "must be an ")

/** An answer without the one break that docker compose puts into a long line. We fold no text. */
const unfolded = (answer: Exclude<Answer, { error: string }>): Answer => ({
  ...answer,
  config: answer.config.replace(/(columns at)\n +/, "$1 "),
})

describe.runIf(recorder === undefined)("compose config answers as docker compose does", () => {
  const answers: Readonly<Record<string, Answer>> =
    recorder === undefined ? JSON.parse(read("fixtures/answers.json")) : {}

  it.each(Object.entries(topics))("to %s", async (topic, cases) => {
    for (const [name, one] of Object.entries(cases)) {
      const theirs = answers[`${topic}: ${name}`]
      const answer = await answerOf(ours, one)
      if (theirs === undefined) expect.soft(theirs, name).toBeDefined()
      else if ("error" in theirs)
        expect.soft("error" in answer ? answer.error : answer, name).toContain(causeIn(theirs.error))
      else
        expect
          .soft("hash" in theirs || "error" in answer ? answer : { config: answer.config }, name)
          .toEqual(unfolded(theirs))
    }
  })
})
