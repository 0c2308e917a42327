// Reads the messages in the source, so that it also covers advice that no other test provokes.

import { readdirSync, readFileSync } from "node:fs"
import { expect, it } from "vitest"
import { root } from "../../cli/commands.ts"
import { type CommandEntry, type Group, isGroup } from "../../cli/table.ts"

/** By command. A group has the flags of all its commands. */
const flagsOf = new Map<string, ReadonlyArray<string>>()

async function collectFlags(
  path: string,
  entry: CommandEntry | Group,
  inherited: ReadonlyArray<string>,
): Promise<ReadonlyArray<string>> {
  const table = isGroup(entry) ? await entry.options?.() : (await entry.load()).command.flags
  const own = [...inherited, ...Object.keys(table ?? {})]
  const all = [...own]
  for (const [name, member] of isGroup(entry) ? Object.entries(entry.commands) : [])
    all.push(...(await collectFlags(`${path} ${name}`.trim(), member, own)))
  flagsOf.set(path, all)
  return all
}
await collectFlags("", root, ["help", "host", "context", "tlsverify"])

const deploys = ["deploy", "stack deploy"]
const releases = [...deploys, "stack rollback"]

/** A part of a command line, a line for another program, Docker's own words, a table or a compose file. */
const notAdvice = /^.( --|--no-optional-locks|WARNING: --|unknown flag|\| |services: )|\$\(/

/** The commands that print the messages of a file or folder. The first match counts. By default, cli/NAME is the command NAME. */
const printers: ReadonlyArray<readonly [RegExp, ReadonlyArray<string>]> = [
  [/^cli\/backup\/restore|^scheduler\/data\/backups\/restore/, ["restore"]],
  [/^cli\/logs\//, ["service logs", "stack logs"]],
  [/^cli\/system\/inspect/, ["inspect"]],
  [/^cli\/system\/watch/, ["watch"]],
  [/^cli\/secrets-and-configs/, ["secret", "config"]],
  [/^cli\/stack\/(output|progress|release-flags|release-printer)/, releases],
  // `drydock deploy` always rotates.
  [/^client\/release\/step-by-step/, ["stack deploy"]],
  [/^client\/release\/blanked-values/, deploys],
  [/^client\/release\//, releases],
  [/^client\/container-nodes\//, ["up", "rehearse"]],
  [/^client\/servers\//, ["machine create"]],
  [
    /^compose\/(load|project-hint|spec-support|validate|convert\/stack-restrictions)/,
    ["stack deploy", "stack config", "stack diff"],
  ],
  [/^core\/model\/labels\/values\/dependencies/, releases],
  [/^nodes\/manager\/controlapi\/subnet-warning/, ["network create"]],
  // `drydock deploy` always rotates.
  [/^nodes\/manager\/stacks\/plan-files/, ["stack deploy"]],
  [/^nodes\/manager\/stacks\/plan/, deploys],
  [/^nodes\/manager\/stacks\/rollback/, ["stack rollback"]],
  [/^rehearsal\//, ["rehearse"]],
  // It continues a sentence that names this command.
  [/^scheduler\/volumes\/advice/, ["volume use"]],
]

function printersOf(file: string): ReadonlyArray<string> {
  const [, listed] = printers.find(([pattern]) => pattern.test(file)) ?? []
  const [folder, ...path] = file.replace(/\.ts$/, "").split("/")
  const own = folder === "cli" || folder === "client" ? commandAt(path) : undefined
  // Any command may print the others, so their advice has to name its command.
  return listed ?? [own ?? "why"]
}

const commandAt = (words: ReadonlyArray<string>): string | undefined =>
  [2, 1].map((length) => words.slice(0, length).join(" ")).find((path) => path !== "" && flagsOf.has(path))

/** The flags in a message that neither the command before them has, nor each command that prints it. */
function wrongFlags(message: string, commands: ReadonlyArray<string>): ReadonlyArray<string> {
  return [...message.matchAll(/(?<=[ (])--([a-z][a-z\d-]*[a-z\d])(?![\w-])/g)].flatMap(({ 1: flag = "", index }) => {
    const has = (command: string): boolean => flagsOf.get(command)?.includes(flag) ?? false
    const [, program, rest = ""] = /.*\b(drydock|docker|git|npm|tar) (.*)/.exec(message.slice(0, index)) ?? []
    if (program !== undefined && program !== "drydock") return []

    const named = commandAt(rest.split(/[ ']/))
    const isInCommand = named !== undefined && !/[',;]|[.:] /.test(rest)
    const isRight = (named !== undefined && has(named)) || (!isInCommand && commands.every(has))
    return isRight ? [] : `--${flag}`
  })
}

function messagesIn(file: string): ReadonlyArray<string> {
  const code = readFileSync(file, "utf8").replace(/^\s*(\/\/|\/?\*[* ]).*/gm, "")
  const texts = code.replace(/\$\{[^{}]*\}/g, "X").match(/"(?:[^"\\\n]|\\.)*"|`[^`\n]*`/g) ?? []
  // Some messages take the program's name and address from a variable.
  return texts
    .filter((text) => !notAdvice.test(text))
    .map((text) => text.replace(/(drydock -H )?X (?=swarm |volume ls)/, "drydock "))
}

it.each([
  ["log in and deploy with --with-registry-auth", ["--with-registry-auth"]],
  ["run 'drydock stack deploy --with-registry-auth'", []],
  ["run 'drydock stack rm --prune'", ["--prune"]],
  ["run 'drydock stack rm', or use --prune", []],
])("the advice %j of both deploys has the wrong flags %j", (message, flags) => {
  expect(wrongFlags(message, deploys)).toEqual(flags)
})

it("advice names only flags of the command that prints it, or of the command that it names", () => {
  const files = [
    "cli",
    "client",
    "compose",
    "core",
    "nodes/diagnosis",
    "nodes/manager",
    "rehearsal",
    "scheduler",
  ].flatMap((folder) =>
    readdirSync(folder, { recursive: true })
      .map((name) => `${folder}/${name}`)
      .filter((file) => file.endsWith(".ts")),
  )
  const wrong = files.flatMap((file) =>
    messagesIn(file).flatMap((message) =>
      wrongFlags(message, printersOf(file)).map((flag) => `${file}: ${flag} in ${message}`),
    ),
  )
  expect(wrong).toEqual([])
})
