import type { StreamHost } from "../../../docker/engine/containers/application.ts"

/** The words of each occurrence of a setting: in the file that the command line names, and then on the command line. */
function occurrencesOf(server: StreamHost, name: string): ReadonlyArray<ReadonlyArray<string>> {
  const argv = server.argv()
  const path = argv.find((word) => /^\S+\.conf$/.test(word))
  const entry = path === undefined ? undefined : server.host().files.find(path.startsWith("/") ? path : `/data/${path}`)
  const lines = entry?.type === "file" && entry.data.includes(name) ? entry.data.split("\n") : []
  const inFile = lines
    .map((line) => line.trim())
    .filter((line) => line.startsWith(`${name} `))
    .map((line) => [
      line
        .slice(name.length)
        .trim()
        .replace(/^(["'])(.*)\1$/, "$2"),
    ])
  return [...inFile, ...argv.flatMap((word, at) => (word === `--${name}` ? [argv.slice(at + 1)] : []))]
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
