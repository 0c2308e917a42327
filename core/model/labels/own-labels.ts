// Service labels that `drydock deploy` adds by itself, as notes for later commands or to turn on a default.

import { checkoutOwnerLabel, dataFolderLabel } from "../data/kept-volumes.ts"
import { detailsLabel } from "../data/path-details.ts"
import { sourcesLabel } from "../in-place.ts"
import type { ServiceSpec } from "../service.ts"
import {
  containerNameLabel,
  earlyNamesLabel,
  imageNameLabel,
  mayStopFirstLabel,
  rotateLogsLabel,
} from "./project-labels.ts"

/** The umask of the checkout from which a project was deployed. */
export const umaskLabel = "drydock.umask"

/** The keys without effect that a deploy has pointed out. */
export const ignoredLabel = "drydock.ignored"

/**
 * Marks a service that its policy has pulled since it was new. Its image cannot show that: a service that is usually
 * built has a pulled one too, after --no-build or `service update --image`.
 */
export const pulledLabel = "drydock.pulled"

/** The builder's copy of this image was shipped, because its registry did not answer. With the digest, if that is known. */
export const copiedLabel = "drydock.copied"

const descriptiveLabels: ReadonlySet<string> = new Set([
  checkoutOwnerLabel,
  containerNameLabel,
  copiedLabel,
  detailsLabel.name,
  earlyNamesLabel,
  ignoredLabel,
  imageNameLabel,
  mayStopFirstLabel,
  pulledLabel,
  rotateLogsLabel,
  sourcesLabel,
  umaskLabel,
])

/** An upgrade of Drydock can add such labels to the services of an unchanged file. Nobody rolls back to undo them. */
export function withoutDescriptiveLabels(spec: ServiceSpec): ServiceSpec {
  const isDescriptive = (key: string): boolean => descriptiveLabels.has(key) || key.startsWith(dataFolderLabel)
  return {
    ...spec,
    Labels: Object.fromEntries(Object.entries(spec.Labels ?? {}).filter(([key]) => !isDescriptive(key))),
  }
}
