import * as Result from "effect/Result"
import type { StackTarget } from "../../compose/convert/project/target.ts"
import type { ProjectInput } from "../../compose/spec/load.ts"
import { unbuiltImage } from "../../core/model/shipped-image.ts"
import { scope } from "../../core/model/stack.ts"
import type { Reconvert } from "../release/variable-places.ts"
import { envWithStandIn } from "../release/variable-uses.ts"
import { convertProject, type ProjectOptions } from "./convert.ts"
import { loadWith } from "./selection.ts"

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
    const loaded = Result.getOrUndefined(loadWith(selected, { ...input, env: envWithStandIn(input, standIn) }))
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
