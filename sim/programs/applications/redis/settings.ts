import type { StreamHost } from "../../../docker/engine/containers/application.ts"

/** Splits a line as Redis does: at blanks, except within quotes. */
const wordsOf = (line: string): ReadonlyArray<string> =>
  [...line.matchAll(/"((?:\\.|[^"\\])*)"|'([^']*)'|(\S+)/g)].map(
    ([, double, single, bare]) => double?.replace(/\\(.)/g, "$1") ?? single ?? bare ?? "",
  )

/**
 * The words of each occurrence of a setting: in the file that the command line names, and then on the command line. There,
 * an option's argument may have its value too. Names ignore case.
 */
function occurrencesOf(server: StreamHost, name: string): ReadonlyArray<ReadonlyArray<string>> {
  const argv = server.argv().flatMap((word) => (word.startsWith("--") ? wordsOf(word) : word))
  const path = argv.find((word) => /^\S+\.conf$/.test(word))
  const entry = path === undefined ? undefined : server.host().files.find(path.startsWith("/") ? path : `/data/${path}`)
  const lines = entry?.type === "file" ? entry.data.matchAll(new RegExp(`^[ \\t]*${name}[ \\t]+(.*)`, "gim")) : []
  const inFile = [...lines].map(([, value = ""]) => wordsOf(value))
  return [...inFile, ...argv.flatMap((word, at) => (word.toLowerCase() === `--${name}` ? [argv.slice(at + 1)] : []))]
}

/** From the server's command line, else from the file that this names. */
export const settingOf = (server: StreamHost, name: string): string | undefined =>
  occurrencesOf(server, name).at(-1)?.[0]

/** A snapshot is due once this time has passed since the last, and this many keys have changed. */
export interface SavePoint {
  readonly after_s: number
  readonly changes: number
}

const defaultSave = "3600 1 300 100 60 10000"

/** The save points. Each `save` adds some, and one without numbers removes all before it. */
export function savePointsOf(server: StreamHost): ReadonlyArray<SavePoint> {
  const given = occurrencesOf(server, "save")
  let points: Array<SavePoint> = []
  for (const words of given.length > 0 ? given : [[defaultSave]]) {
    const pairs = [...(/^[\d\s]*/.exec(words.join(" "))?.[0] ?? "").matchAll(/(\d+)\s+(\d+)/g)]
    if (pairs.length === 0) points = []
    for (const [, after_s, changes] of pairs) points.push({ after_s: Number(after_s), changes: Number(changes) })
  }
  return points
}
