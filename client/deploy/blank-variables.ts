import * as Result from "effect/Result"
import type { StackTarget } from "../../compose/convert/project/target.ts"
import { type StandIn, standInKey } from "../../compose/interpolate/lookup.ts"
import type { ProjectInput } from "../../compose/spec/load.ts"
import { unbuiltImage } from "../../core/model/shipped-image.ts"
import { type Reconvert, VariableUses } from "../release/blanked-values.ts"
import { convertProject, type ProjectOptions } from "./convert.ts"
import { loadWith } from "./selection.ts"

function reload(input: ProjectInput, selected: ReadonlyArray<string>, standIn: StandIn) {
  const env = input.envWith?.(standIn) ?? { ...input.env, [standInKey]: standIn }
  return Result.getOrUndefined(loadWith(selected, { ...input, env }))
}

export function variableUsesOf(input: ProjectInput | undefined, selected: ReadonlyArray<string>): VariableUses {
  const uses = new VariableUses()
  if (input) reload(input, selected, uses.standIn)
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
    return convertProject(loaded, { namespace, readFile, target, paths: [], shipped: { images, files: new Map() } })
      .specs
  }
