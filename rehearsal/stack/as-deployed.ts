import * as Result from "effect/Result"
import { ownPathFinder } from "../../client/deploy/absolute-paths.ts"
import { convertProject } from "../../client/deploy/convert.ts"
import { type DeployableProject, withOwnPaths } from "../../client/deploy/load.ts"
import { pathFlag } from "../../client/deploy/path-error.ts"
import { decidePaths, pathName } from "../../client/deploy/paths.ts"
import { imageOf, mapServices } from "../../compose/engine/project.ts"
import type { ComposeError, LoadedStack, ReadFile, StackSpecs } from "../../compose/index.ts"
import { builtImage } from "../snapshot/without-shipments.ts"

export interface AsDeployed {
  readonly stack: LoadedStack
  readonly specs: StackSpecs
  /** The paths that the deploy copies to the nodes. They stay bind mounts here, so that findings can read them. */
  readonly shippedPaths: ReadonlyArray<string>
  readonly assumed: ReadonlyArray<string>
}

/** A project as `drydock deploy` converts it, with stand-ins for its builds. */
export function asDeployed(
  given: DeployableProject,
  namespace: string,
  readFile: ReadFile,
): Result.Result<AsDeployed, ReadonlyArray<ComposeError>> {
  const loaded = withOwnPaths(given, [], ownPathFinder(given, { present: [], volumes: [] }))
  const own = loaded.binds.filter(({ isOfProject }) => isOfProject)
  // The real cluster remembers the answers, and a checkout may lack files.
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
    keys.filter((key) => built.includes(imageOf(project, key))).map((key) => [key, { name: builtImage(key) }]),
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
