import * as Result from "effect/Result"
import { decodeBytes, encodeBytes } from "../../../core/go/string-bytes.ts"
import { TemplateError, type TemplateFunction } from "../../../core/go/template/functions.ts"
import { withArity } from "../../../core/go/template/typed-functions.ts"
import type { ContainerSpec, FileTarget } from "../../../core/model/container-spec.ts"

import type { ConfigFile, SecretFile } from "../../protocol/dispatcher.ts"
import { expand, type TemplateContext } from "./context.ts"

/** A task's secrets and configs, and the container spec (its templates filled in) that refers to them. */
export interface Payloads {
  readonly spec: ContainerSpec
  readonly secrets: ReadonlyArray<SecretFile>
  readonly configs: ReadonlyArray<ConfigFile>
}

/**
 * Expands the secrets and configs that have a template driver. Their templates can also use {{env "X"}}, {{secret
 * "target"}} and {{config "target"}} of the same task (swarmkit template/context.go PayloadContext). This can copy a
 * secret into a config, as in Swarm: whoever can deploy a service can read its secrets anyway.
 */
export function expandPayloads(
  given: Payloads,
  context: TemplateContext,
): Result.Result<Omit<Payloads, "spec">, string> {
  if (given.secrets.length === 0 && given.configs.length === 0) return Result.succeed({ secrets: [], configs: [] })
  const functions = payloadFunctions(given)
  const expanded = <File extends SecretFile | ConfigFile>(
    kind: string,
    files: ReadonlyArray<File>,
  ): Result.Result<ReadonlyArray<File>, string> => {
    const changed: Array<File> = []
    for (const file of files) {
      const driver = file.spec.Templating?.Name
      if (driver === undefined || driver === "") {
        changed.push(file)
        continue
      }
      const failure = `unable to get ${kind} from ${kind} store: failed to expand templated ${kind} ${file.id}`
      if (driver !== "golang") return Result.fail(`${failure}: unrecognized template type`)
      const text = decodeBytes(Buffer.from(file.spec.Data ?? "", "base64"))
      const data = expand(text, context, { type: "*template.PayloadContext", functions, owner: file.spec })
      if (Result.isFailure(data)) return Result.fail(`${failure}: ${data.failure}`)
      changed.push({ ...file, spec: { ...file.spec, Data: encodeBytes(data.success).toString("base64") } })
    }
    return Result.succeed(changed)
  }
  return Result.all({ secrets: expanded("secret", given.secrets), configs: expanded("config", given.configs) })
}

function payloadFunctions({ spec, secrets, configs }: Payloads): ReadonlyMap<string, TemplateFunction> {
  const secret = (target: unknown) => {
    const reference = spec.Secrets?.find(({ File }) => isTarget(File, target))
    return dataOf("secret", target, secrets, reference?.SecretID)
  }
  const config = (target: unknown) => {
    const reference = spec.Configs?.find(({ File }) => isTarget(File, target))
    return dataOf("config", target, configs, reference?.ConfigID)
  }
  const variables = new Map<string, string>()
  // Of two variables with the same name, the first one counts.
  for (const pair of spec.Env?.toReversed() ?? []) {
    const at = pair.indexOf("=")
    if (at >= 0) variables.set(pair.slice(0, at), pair.slice(at + 1))
  }
  const env = (name: unknown) => variables.get(String(name)) ?? ""
  return new Map([
    withArity("secret", 1, remembering(secret)),
    withArity("config", 1, remembering(config)),
    withArity("env", 1, env),
  ])
}

/** Caches the results of `read`, because a template may ask for the same file on each of its lines. */
function remembering(read: (target: unknown) => string): (target: unknown) => string {
  const known = new Map<unknown, string>()
  return (target) => {
    const data = known.get(target) ?? read(target)
    known.set(target, data)
    return data
  }
}

const isTarget = (file: FileTarget | undefined, target: unknown): boolean => file?.Name === target

function dataOf(
  kind: string,
  target: unknown,
  files: ReadonlyArray<SecretFile | ConfigFile>,
  id: string | undefined,
): string {
  const file = files.find((one) => one.id === id)
  if (file === undefined) throw new TemplateError(`error calling ${kind}: ${kind} target ${String(target)} not found`)
  return decodeBytes(Buffer.from(file.spec.Data ?? "", "base64"))
}
