import * as Result from "effect/Result"
import { absolutePath, withSlashes } from "../core/client-path.ts"
import type { ComposeError } from "./errors.ts"
import { withHint } from "./hints.ts"
import type { LoadInput } from "./load.ts"
import { loadModel, loadProject, type ProjectInput } from "./spec/load.ts"
import { isStackKey, supportInSpec } from "./spec-support.ts"

type Errors = ReadonlyArray<ComposeError>

/**
 * Adds a hint to the errors of `loadForDeploy` if the file is meant for docker compose. This is a separate module, so
 * that a valid stack does not load the other dialect.
 */
export function withProjectHint(errors: Errors, { files, workingDir: directory, env, readFile }: LoadInput): Errors {
  if (files.length === 0 || errors.every(({ kind }) => kind === "file")) return errors
  const paths = files.map(({ path }) => absolutePath(directory, withSlashes(path).replace(/.*\//, "")))
  const input: ProjectInput = { files, paths, directory, env, readFile, name: "project", profiles: [], forSwarm: true }
  if (!isProject(input, errors) || isValueInvalidInBoth(input, errors)) return errors

  const keys = [...new Set([...refusedKeys(input), ...ignoredKeys(errors)])].join(", ")
  const advice = keys ? `no stack supports its ${keys}` : "use 'drydock deploy', or deploy it with --compat spec"
  return withHint(errors, `this is a file for docker compose: ${advice}`)
}

/**
 * Returns the uses of `network_mode` and `storage_opt` that `--compat spec` would refuse too. It checks no other key.
 */
function refusedKeys(input: ProjectInput): ReadonlyArray<string> {
  const services = Result.getOrUndefined(loadProject(input))?.project.services.values() ?? []
  return [...services].flatMap((service) =>
    (["network_mode", "storage_opt"] as const).filter(
      (key) => service[key] && supportInSpec(key, service[key]) === "refused",
    ),
  )
}

/** The keys at which the errors point, if `--compat spec` would ignore all of them. Otherwise empty. */
function ignoredKeys(errors: Errors): ReadonlyArray<string> {
  const keys = errors.map(({ location }) => /^\w+(?=:)/.exec(location.source.slice(location.column - 1))?.[0] ?? "")
  return keys.every((key) => supportInSpec(key) === "ignored" && !isStackKey(key)) ? keys : []
}

/** Whether the Compose Specification allows what `docker stack` has refused. */
function isProject(input: ProjectInput, errors: Errors): boolean {
  if (Result.isSuccess(loadModel(input))) return true
  // A file still counts as a project while a variable that it requires is unset.
  const isAboutKeys = errors.some(({ kind }) => kind === "schema" || kind === "forbidden" || kind === "version")
  return isAboutKeys && Result.isSuccess(loadModel({ ...input, interpolate: false }))
}

/**
 * Whether the errors are about values that both dialects refuse, such as `memory: 512Mi`. `loadModel` accepts those,
 * because it decodes no values.
 */
function isValueInvalidInBoth(input: ProjectInput, errors: Errors): boolean {
  const invalid = Result.match(loadProject(input), { onSuccess: () => [], onFailure: (found) => found })
  // Only errors about values count, since a missing file or variable says nothing about the line.
  const values = invalid.filter(({ kind, message }) => kind === "decode" || message.includes("failed to cast"))
  return errors.every(({ kind, location }) =>
    values.some((other) => (kind === "decode" && other.kind === kind) || other.location.line === location.line),
  )
}
