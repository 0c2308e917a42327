import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import type { Caller } from "../client/caller.ts"
import { CliError } from "../client/errors.ts"
import { readFile } from "../client/files/read.ts"
import { decodeText, type ReadFile } from "../compose/index.ts"
import { existsSync, readFileSync, statSync } from "../core/platform/files.ts"
import { dirname, resolve } from "../core/platform/path.ts"
import { filesAt } from "./git.ts"
import { type OpenedRehearsal, readSources, type Sources } from "./open.ts"

/** What a baseline needs of the reports that `--json` prints. */
export const EarlierScenarios = Schema.Struct({
  findings: Schema.Array(
    Schema.Struct({
      theme: Schema.String,
      service: Schema.String,
      level: Schema.Literals(["problem", "note"]),
      harm_ms: Schema.Number,
      accepted: Schema.optionalKey(Schema.String),
    }),
  ),
  outcomes: Schema.optionalKey(
    Schema.Array(Schema.Struct({ services: Schema.Array(Schema.Struct({ service: Schema.String })) })),
  ),
})
export const EarlierTests = Schema.Array(
  Schema.Struct({ title: Schema.String, failure: Schema.optionalKey(Schema.Unknown) }),
)

export interface BaselineOptions<Earlier> {
  /** The files that are rehearsed now. */
  readonly paths: ReadonlyArray<string>
  readonly open: (sources: Sources, read: ReadFile) => Promise<OpenedRehearsal>
  readonly schema: Schema.Codec<Earlier>
  readonly play: (opened: OpenedRehearsal) => Promise<Earlier>
}

/** A report in a file, or what the same files give at a git revision. Undefined: the revision has no such stack, so that everything is new. */
export async function baselineOf<Earlier>(
  caller: Pick<Caller, "err">,
  name: string,
  { paths, open, schema, play }: BaselineOptions<Earlier>,
): Promise<Earlier | undefined> {
  if (existsSync(name) && !statSync(name).isDirectory()) {
    const text = Result.getOrElse(decodeText(readFileSync(name)), () => "").replace(/^\ufeff/, "")
    const read = Schema.decodeUnknownResult(Schema.fromJsonString(schema))(text)
    return Result.getOrThrowWith(
      read,
      () => new CliError(`${name} is not what --json prints for this kind of rehearsal`),
    )
  }
  const [first] = paths
  if (first === undefined || paths.includes("-"))
    throw new CliError(`there is no report ${name}, and a git revision needs a stack in files`)
  const earlier = filesAt(name, dirname(resolve(first)))
  if (earlier === undefined)
    throw new CliError(
      `--baseline ${name} is neither a file nor a git revision (a shallow clone has to fetch it first)`,
    )
  const known = paths.filter((path) => Result.isSuccess(earlier(path)))
  try {
    // Environment files that git ignores are the same for both.
    if (known.length > 0)
      return await play(
        await open(readSources(known, earlier), (path) => Result.orElse(earlier(path), () => readFile(path))),
      )
  } catch (error) {
    if (!(error instanceof Error && error.name === "StackError")) throw error
  }
  caller.err(`Warning: ${name} has no such stack that could be deployed: every problem is new\n`)
  return undefined
}
