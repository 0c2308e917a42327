import * as Result from "effect/Result"
import { absolutePath, withSlashes } from "../core/client-path.ts"
import type { ComposeError } from "./errors.ts"
import { withHint } from "./hints.ts"
import type { LoadInput } from "./load.ts"
import { loadModel, loadProject, type ProjectInput } from "./spec/load.ts"

type Errors = ReadonlyArray<ComposeError>

/** For the errors of `loadForDeploy`. It is apart from that, so that a valid stack does not load the other dialect. */
export const withProjectHint = (errors: Errors, input: LoadInput): Errors =>
  isProject(input, errors)
    ? withHint(errors, "this is a file for docker compose: use 'drydock deploy', or deploy it with --compat spec")
    : errors

/** Whether the Compose Specification allows what `docker stack` has refused. */
function isProject({ files, workingDir: directory, env, readFile }: LoadInput, errors: Errors): boolean {
  if (files.length === 0 || errors.every(({ kind }) => kind === "file")) return false
  const paths = files.map(({ path }) => absolutePath(directory, withSlashes(path).replace(/.*\//, "")))
  const input: ProjectInput = { files, paths, directory, env, readFile, name: "project", profiles: [], forSwarm: true }
  if (Result.isSuccess(loadModel(input))) return !isValueInvalidInBoth(input, errors)
  // A project is still one while a variable that it requires is unset.
  const isAboutKeys = errors.some(({ kind }) => kind === "schema" || kind === "forbidden" || kind === "version")
  return isAboutKeys && Result.isSuccess(loadModel({ ...input, interpolate: false }))
}

/** `loadModel` decodes no values, so it accepts one that both dialects refuse, such as `memory: 512Mi`. */
function isValueInvalidInBoth(input: ProjectInput, errors: Errors): boolean {
  const invalid = Result.match(loadProject(input), { onSuccess: () => [], onFailure: (found) => found })
  return errors.every(({ kind, location }) =>
    invalid.some((other) => other.kind === "decode" && (kind === "decode" || other.location.line === location.line)),
  )
}
