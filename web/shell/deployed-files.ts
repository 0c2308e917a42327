import { textOf } from "../../core/files/bytes.ts"
import type { DeployedFiles } from "../../sim/session/run.ts"
import { entryAt } from "../platform/files.ts"
import { resolve } from "../platform/path.ts"
import type { Streams } from "./async-program.ts"

/** What the arguments of `docker` are about to deploy as a stack. Undefined for other commands, and for a file from a pipe. */
export function deployedFiles(
  args: ReadonlyArray<string>,
  { cwd, env }: Pick<Streams, "cwd" | "env">,
): DeployedFiles | undefined {
  if (!/(^| )stack (deploy|up) /.test(args.join(" ")) || args.includes("--dry-run")) return undefined
  const paths = args.flatMap((word, at) =>
    /^(-d?c|--compose-file)$/.test(args[at - 1] ?? "")
      ? word.split(",")
      : (/^(?:-d?c=?|--compose-file=)(.+)$/.exec(word)?.[1]?.split(",") ?? []),
  )
  const entries = paths.map((path) => entryAt(resolve(cwd, path)))
  const texts = entries.flatMap((entry) => (entry?.type === "file" ? textOf(entry.data) : []))
  if (texts.length === 0 || texts.length < paths.length) return undefined

  const words = new Set(texts.flatMap((text) => text.match(/\w+/g) ?? []))
  const mentioned = Object.entries(env).flatMap(([name, value = ""]) => (words.has(name) ? [[name, value]] : []))
  return { texts, env: Object.fromEntries(mentioned) }
}
