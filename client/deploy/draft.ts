import * as Result from "effect/Result"
import { imageOf, mapServices } from "../../compose/engine/project.ts"
import type { ComposeError, LoadedStack, StackSpecs } from "../../compose/index.ts"
import { withProjectPaths } from "./absolute-paths.ts"
import { convertProject, type ProjectOptions } from "./convert.ts"
import type { DeployableProject } from "./load.ts"
import { pathFlag } from "./path-error.ts"
import { decidePaths, pathName } from "./paths.ts"

export interface Draft {
  readonly stack: LoadedStack
  readonly specs: StackSpecs
  /** The paths that the deploy copies to the nodes. They stay bind mounts here, so that findings can read them. */
  readonly shippedPaths: ReadonlyArray<string>
  readonly assumed: ReadonlyArray<string>
}

export interface DraftOptions extends Pick<ProjectOptions, "namespace" | "readFile"> {
  /** The image that stands in for the build of a service. */
  readonly standInFor: (service: string) => string
}

/** The specs of a first `deploy`, without a cluster, a builder or anybody to ask. A simulated rehearsal runs these. */
export function draftDeploy(
  given: DeployableProject,
  { namespace, readFile, standInFor }: DraftOptions,
): Result.Result<Draft, ReadonlyArray<ComposeError>> {
  const loaded = withProjectPaths(given, [], [])
  const own = loaded.binds.filter(({ isOfProject }) => isOfProject)
  // Undecided paths get an assumed answer below instead of a refusal: a real cluster remembers the answers, and a
  // checkout may lack files.
  const decided = decidePaths(loaded, { flagged: new Map(), remembered: new Map() }, [])
  const open = own.filter(({ source }) => !decided.some((path) => path.source === source))
  const isWritten = (path: string): boolean => open.some(({ source, mount }) => source === path && !mount.read_only)
  const flagged = new Map(
    open.map(({ source }) => [pathName(loaded.directory, source), isWritten(source) ? "empty" : "ship"] as const),
  )
  const paths = decidePaths(loaded, { flagged, remembered: new Map() }, [])

  const shippedPaths = paths.flatMap(({ source, treatment }) => (treatment === "ship" ? source : []))
  const project = mapServices(loaded.project, (service) => {
    const volumes = service.volumes?.map((mount) =>
      shippedPaths.includes(mount.source ?? "") ? { ...mount, read_only: true } : mount,
    )
    return { ...service, ...(volumes && { volumes }) }
  })
  const keys = [...project.services.keys()]
  const built = keys.filter((key) => project.services.get(key)?.build).map((key) => imageOf(project, key))
  const images = new Map(
    keys.filter((key) => built.includes(imageOf(project, key))).map((key) => [key, { name: standInFor(key) }]),
  )
  const options = { namespace, readFile, paths: paths.filter(({ treatment }) => treatment !== "ship") }
  const { stack, specs, refusals } = convertProject(
    { ...loaded, project },
    { ...options, shipped: { images, files: new Map() } },
  )
  if (specs === undefined || refusals.length > 0) return Result.fail(refusals)
  const assumed = [...flagged].map(([name, treatment]) => `you deploy with ${pathFlag(name, treatment)}`)
  return Result.succeed({ stack, specs, shippedPaths, assumed })
}
