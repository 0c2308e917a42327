/// <reference types="vite/client" />
import { parse } from "yaml"
import votingApp from "../../examples/voting-app.yml?raw"
import { deployLine, stackFile } from "../cluster/example.ts"
import { readLesson } from "../lessons/lesson.ts"
import { home } from "../platform/path.ts"
import { quoted } from "../shell/quoted.ts"

const lessons = import.meta.glob<string>("../lessons/texts/*.md", { query: "?raw", import: "default", eager: true })

/** The simple commands of a line, each as its words without their quotes. */
function commandsIn(line: string): ReadonlyArray<ReadonlyArray<string>> {
  const commands: Array<Array<string>> = [[]]
  for (const [word] of line.matchAll(/'[^']*'|"[^"]*"|[;&|]+|[^\s;&|]+/g)) {
    if (/^[;&|]/.test(word)) commands.push([])
    else commands.at(-1)?.push(word.replace(/^(['"])(.*)\1$/, "$2").replace("$PWD", home))
  }
  return commands
}

/** A text, the paths between its colons, and the names in those. */
const withPaths = (text: string): ReadonlyArray<string> => [
  text,
  ...text.split(":").flatMap((path) => [path, ...path.split("/")]),
  /^\w+:\d+(\/.*)$/.exec(text)?.[1] ?? "",
]

/** A line's commands as the terminal notes them, each word, and each end of a command, which a container may run. */
const textsOfLine = (line: string): ReadonlyArray<string> =>
  commandsIn(line).flatMap((words) => [
    words.map(quoted).join(" "),
    ...words.flatMap((word, at) => [...withPaths(word), words.slice(at).join(" ")]),
    // What a lesson writes into a file.
    ...(words[0] === "echo" ? [`${words[1]}\n`] : []),
  ])

function textsOfYaml(value: unknown, key = ""): ReadonlyArray<string> {
  if (typeof value !== "object" || value === null) return [`${key}=${value}`, ...withPaths(String(value))]
  return Object.entries(value).flatMap(([name, one]) => textsOfYaml(one, name))
}

function textsOfInstruction(line: string): ReadonlyArray<string> {
  const rest = line.replace(/^\w+ /, "")
  if (rest.startsWith("[")) return [JSON.parse(rest).join(" ")]
  return [`/bin/sh -c ${rest}`, ...textsOfLine(rest)]
}

function textsOfFile([path, text]: readonly [string, string]): ReadonlyArray<string> {
  const ofFile = [text, ...withPaths(path)]
  if (/\.ya?ml$/.test(path)) return [...ofFile, ...textsOfYaml(parse(text))]
  return path.endsWith("Dockerfile") ? [...ofFile, ...text.split("\n").flatMap(textsOfInstruction)] : ofFile
}

/** The texts that the page's example and lessons have, and that a link therefore keeps. */
export function shippedTexts(): ReadonlySet<string> {
  const all = Object.values(lessons).map((text) => readLesson("", text))
  const lines = [deployLine, ...all.flatMap(({ steps }) => steps.flatMap(({ commands }) => commands))]
  const files = [{ [stackFile]: votingApp }, ...all.map(({ files }) => files)].flatMap((one) => Object.entries(one))
  return new Set([".", "/", ...lines.flatMap(textsOfLine), ...files.flatMap(textsOfFile)])
}
