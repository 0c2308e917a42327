// Turns the paths of a project into bind mounts of the node that has its checkout.

import { mapServices } from "../../../compose/engine/project.ts"
import { type Checkout, constraintFor, inPlaceLabel } from "../../../core/model/in-place.ts"
import { useOf } from "../../../core/model/mounts.ts"
import { type ClientPath, resolve } from "../../../core/platform/path.ts"
import { fromProject, isInRepository } from "../absolute-paths.ts"
import { type Bind, type DeployableProject, withOwnPaths } from "../load.ts"
import { below, pathName } from "../paths.ts"

/**
 * Mounts the project's paths from its checkout. Every service that mounts such a path is constrained to the node, even
 * one that only reads.
 */
export function withPathsInPlace(given: DeployableProject, checkout: Checkout): DeployableProject {
  const { directory } = given
  const loaded = withOwnPaths(given, [], (path) => {
    if (useOf({ Type: "bind", Source: path }).kind === "system") return undefined
    const own = fromProject(directory, path)
    if (below(directory, own) !== undefined) return own
    return below(checkout.Folder, path) !== undefined || isInRepository(directory, path) ? path : undefined
  })

  // The mounts must not change with the link through which the user has entered the folder.
  const onNode = (source: ClientPath): ClientPath => resolve(checkout.Folder, below(directory, source) ?? source)
  const binds = loaded.binds.map((bind): Bind => {
    if (!bind.isOfProject) return bind
    return { ...bind, source: onNode(bind.source), isOfProject: false, inPlaceAs: pathName(directory, bind.source) }
  })

  const project = mapServices(loaded.project, (service, key) => {
    const own = binds.filter((bind) => bind.service === key && bind.inPlaceAs)
    if (own.length === 0) return service
    const volumes = (service.volumes ?? []).map((mount, index) => {
      const source = own.find((bind) => bind.index === index)?.source
      return source ? { ...mount, source } : mount
    })
    const { deploy = {} } = service
    const constraints = [...(deploy.placement?.constraints ?? []), constraintFor(checkout)]
    const labels = new Map(deploy.labels).set(inPlaceLabel, `${checkout.NodeID}:${checkout.Folder}`)
    return { ...service, volumes, deploy: { ...deploy, labels, placement: { ...deploy.placement, constraints } } }
  })
  return { ...loaded, binds, project, checkout }
}
