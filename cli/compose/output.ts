import { labels } from "../../compose/engine/labels.ts"
import type { Cli } from "../cli.ts"
import { at, type Query } from "../client/engine-client.ts"
import { frames, linesOf } from "../client/stream.ts"
import type { ContainerSummary } from "../client/types.ts"
import { drawn } from "../written.ts"
import { nameOf, serviceOf } from "./state.ts"

const colours = [36, 33, 32, 35, 34, 96, 93, 92, 95, 94]

export interface OutputStyle {
  readonly noPrefix?: boolean
  readonly hasColours: boolean
}

/** "web-1"; a container with a name of its own goes by that. */
export function shortName(container: ContainerSummary): string {
  const { Labels } = container
  const [project, number] = [Labels?.[labels.project] ?? "", Labels?.[labels.number] ?? "1"]
  const name = nameOf(container)
  return name === `${project}-${serviceOf(container)}-${number}` ? name.slice(project.length + 1) : name
}

/** What prints a container's lines, each after its name. All names have the width of the longest. */
export function prefixer(containers: ReadonlyArray<ContainerSummary>, { noPrefix, hasColours }: OutputStyle) {
  const names = containers.map(shortName)
  const width = Math.max(0, ...names.map((name) => name.length))
  return (container: ContainerSummary): string => {
    if (noPrefix) return ""
    const text = `${shortName(container).padEnd(width)}  | `
    const colour = colours[containers.indexOf(container) % colours.length]
    return hasColours ? `\x1b[${colour}m${text}\x1b[0m` : text
  }
}

interface Source {
  readonly prefix: string
  readonly query: Query
  readonly signal: AbortSignal
  /** What was written to standard error goes to standard output, too. */
  readonly isMerged?: boolean
}

/** Prints the log of a container, which may have colours of its own, until it ends or `signal` aborts. Lines may come in parts. */
export async function printOutput(
  cli: Cli,
  { Id }: ContainerSummary,
  { prefix, query, signal, isMerged = false }: Source,
): Promise<void> {
  const { Config } = await cli.engine.get<{ readonly Config?: { readonly Tty?: boolean } }>(
    at("containers", Id, "/json"),
  )
  const body = cli.engine.stream(at("containers", Id, "/logs"), { query: { ...query, stdout: 1, stderr: 1 }, signal })
  if (Config?.Tty) {
    for await (const line of linesOf(body)) cli.out(drawn(`${prefix}${line.replace(/\r$/, "")}\n`))
    return
  }
  const rest = { stdout: "", stderr: "" }
  const decoders = { stdout: new TextDecoder(), stderr: new TextDecoder() }
  const say = (stream: keyof typeof rest, text: string) =>
    isMerged || stream === "stdout" ? cli.out(drawn(text)) : cli.err(drawn(text))
  for await (const { output, data } of frames(body)) {
    const stream = output === "stderr" ? "stderr" : "stdout"
    const lines = (rest[stream] + decoders[stream].decode(data, { stream: true })).split("\n")
    rest[stream] = lines.pop() ?? ""
    if (lines.length > 0) say(stream, lines.map((line) => `${prefix}${line}\n`).join(""))
  }
  for (const stream of ["stdout", "stderr"] as const) if (rest[stream] !== "") say(stream, `${prefix}${rest[stream]}\n`)
}
