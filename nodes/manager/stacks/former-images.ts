// Remembers which version of an image last used a removed service's data. The releases cannot show that, because `down`
// deletes them and keeps the data.

import type { FormerImage } from "../../../core/model/cluster.ts"
import { isKnownDatabase } from "../../../core/model/data/databases.ts"
import { copiedLabel } from "../../../core/model/labels/own-labels.ts"
import { isOfProject } from "../../../core/model/labels/project-labels.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { isShipped } from "../../../core/model/shipped-image.ts"
import { stackNameOf } from "../../../core/model/stack.ts"
import type { Reader } from "../../../core/store/reader.ts"
import type { Transaction } from "../../../core/store/transaction.ts"
import { writesData } from "../../../scheduler/data/holdings.ts"
import { clusterOf } from "../controlapi/swarm.ts"

/**
 * How many former images are remembered for databases. As many again are remembered for other services. Nothing reports
 * that a bind mount's data was deleted, so the oldest are dropped.
 */
const remembered_max = 100

export const formerImagesOf = (reader: Reader, stack: string): ReadonlyArray<FormerImage> =>
  clusterOf(reader)?.FormerImages?.filter(({ Stack }) => Stack === stack) ?? []

/** Records the image of a project's service that is being removed, if the service has data and the image a digest. */
export function noteFormerImage(tx: Transaction, spec: ServiceSpec): void {
  const cluster = clusterOf(tx)
  const Stack = stackNameOf(spec)
  if (cluster === undefined || Stack === undefined || !isOfProject(spec.Labels)) return

  const named = spec.TaskTemplate.ContainerSpec?.Image ?? ""
  const Image = (isShipped(named) && spec.Labels?.[copiedLabel]) || named
  const { Platforms = [] } = spec.TaskTemplate.Placement ?? {}
  const { FormerImages = [] } = cluster
  const all = FormerImages.filter(({ Service }) => Service !== spec.Name)
  const hasData = writesData(spec) || tx.find("volumes", "service", spec.Name).length > 0
  if (hasData && Image.includes("@"))
    all.push({ Stack, Service: spec.Name, Image, Platforms, IsDatabase: isKnownDatabase(spec) })
  else if (all.length === FormerImages.length) return

  const latest = (areDatabases: boolean) =>
    all.filter(({ IsDatabase }) => IsDatabase === areDatabases).slice(-remembered_max)
  tx.update("clusters", { ...cluster, FormerImages: [...latest(true), ...latest(false)] })
}
