import * as Result from "effect/Result"
import type { StackTarget } from "../../compose/convert/project/target.ts"
import { type EnvFile, onEnvFileKey, type StandIn, standInKey } from "../../compose/interpolate/lookup.ts"
import type { ProjectInput } from "../../compose/spec/load.ts"
import { unbuiltImage } from "../../core/model/shipped-image.ts"
import { scope } from "../../core/model/stack.ts"
import type { Reconvert } from "../release/variable-places.ts"
import { VariableUses } from "../release/variable-uses.ts"
import { convertProject, type ProjectOptions } from "./convert.ts"
import { loadWith } from "./selection.ts"

function reload(
  input: ProjectInput,
  selected: ReadonlyArray<string>,
  standIn: StandIn,
  onEnvFile = (_: EnvFile): void => {},
) {
  const env = input.envWith?.(standIn) ?? { ...input.env, [standInKey]: standIn }
  return Result.getOrUndefined(loadWith(selected, { ...input, env: { ...env, [onEnvFileKey]: onEnvFile } }))
}

export function variableUsesOf(input: ProjectInput | undefined, selected: ReadonlyArray<string>): VariableUses {
  const uses = new VariableUses(input?.directory ?? "/")
  if (input) reload(input, selected, uses.standIn, uses.onEnvFile)
  return uses
}

/**
 * Converts a project again, to find the places of its blank variables. Its images and paths are not planned, because
 * only its texts are compared.
 */
export const reconvertProject =
  (
    input: ProjectInput,
    selected: ReadonlyArray<string>,
    { namespace, readFile, target }: Pick<ProjectOptions, "namespace" | "readFile"> & { readonly target: StackTarget },
  ): Reconvert =>
  (standIn) => {
    const loaded = reload(input, selected, standIn)
    if (loaded === undefined) return undefined

    const built = [...loaded.project.services].filter(([, { build }]) => build)
    const images = new Map(built.map(([key]) => [key, { name: unbuiltImage }]))
    const { specs } = convertProject(loaded, {
      namespace,
      readFile,
      target,
      paths: [],
      shipped: { images, files: new Map() },
    })
    const builds = new Map(built.map(([key, { build }]) => [scope(namespace, key), JSON.stringify(build, withEntries)]))
    return specs && { ...specs, builds }
  }

const withEntries = (_: string, value: unknown): unknown => (value instanceof Map ? [...value] : value)
