import * as Result from "effect/Result"
import * as api from "../../../client/api/index.ts"
import type { Engine } from "../../../client/engine-client.ts"
import { CliError } from "../../../client/errors.ts"
import type { ConfigReference, FileTarget, SecretReference } from "../../../core/model/index.ts"
import { csvFields, cut } from "./key-value.ts"

/** A secret or config by name, with its target file. */
export interface FileReference {
  readonly name: string
  readonly file: FileTarget
}

/** Parses --secret and --config: a name, or `source=,target=,uid=,gid=,mode=` with an octal mode. */
export function parseReference(text: string): Result.Result<FileReference, string> {
  const fields = csvFields(text)
  if (fields.length === 1 && !text.includes("=")) {
    return text === ""
      ? Result.fail("source is required")
      : Result.succeed({ name: text, file: { Name: text, UID: "0", GID: "0", Mode: 0o444 } })
  }
  let name = ""
  let file: FileTarget = { Name: "", UID: "0", GID: "0", Mode: 0o444 }
  for (const field of fields) {
    const [key, value] = cut(field)
    if (!field.includes("=") || key === "") return Result.fail(`invalid field '${field}' must be a key=value pair`)
    switch (key.toLowerCase()) {
      case "source":
      case "src":
        name = value
        break
      case "target":
        file = { ...file, Name: value }
        break
      case "uid":
        file = { ...file, UID: value }
        break
      case "gid":
        file = { ...file, GID: value }
        break
      case "mode":
        if (!/^[0-7]+$/.test(value))
          return Result.fail(
            `invalid mode specified: strconv.ParseUint: parsing ${JSON.stringify(value)}: invalid syntax`,
          )
        file = { ...file, Mode: Number.parseInt(value, 8) }
        break
      default:
        return Result.fail(`invalid field in ${key} request: ${key}`)
    }
  }
  if (name === "") return Result.fail("source is required")
  return Result.succeed({ name, file: file.Name === "" ? { ...file, Name: name } : file })
}

/** References with the IDs of their secrets or configs. */
export async function resolveSecrets(
  engine: Engine,
  added: ReadonlyArray<FileReference>,
): Promise<ReadonlyArray<SecretReference>> {
  const ids = await lookUp(engine, "secret", added)
  return added.map(({ name, file }) => ({ File: file, SecretID: ids.get(name) ?? "", SecretName: name }))
}

export async function resolveConfigs(
  engine: Engine,
  added: ReadonlyArray<FileReference>,
): Promise<ReadonlyArray<ConfigReference>> {
  const ids = await lookUp(engine, "config", added)
  return added.map(({ name, file }) => ({ File: file, ConfigID: ids.get(name) ?? "", ConfigName: name }))
}

async function lookUp(
  engine: Engine,
  kind: "secret" | "config",
  added: ReadonlyArray<FileReference>,
): Promise<ReadonlyMap<string, string>> {
  if (added.length === 0) return new Map()
  const targets = new Set<string>()
  for (const { name, file } of added) {
    if (targets.has(file.Name)) throw new CliError(`duplicate ${kind} target for ${name} not allowed`)
    targets.add(file.Name)
  }
  const found = await api.listData(engine, kind, {
    filters: added.map(({ name }) => ["name", name] as const),
  })
  const ids = new Map(found.map((object) => [object.Spec.Name, object.ID] as const))
  const missing = added.find(({ name }) => !ids.has(name))
  if (missing !== undefined) throw new CliError(`${kind} not found: ${missing.name}`)
  return ids
}
