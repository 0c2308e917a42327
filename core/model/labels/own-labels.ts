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
  noRetryLabel,
  rotateLogsLabel,
} from "./project-labels.ts"

/** The label with the umask of the checkout from which a project was deployed. */
export const umaskLabel = "drydock.umask"

/** The label that lists the compose keys without effect which a deploy has already pointed out. */
export const ignoredLabel = "drydock.ignored"

/**
 * Marks a service with a `build` whose pull policy has pulled its image instead, ever since it was created. The image
 * cannot show that: a service that is usually built has a pulled one too, after --no-build or `service update --image`.
 */
export const pulledLabel = "drydock.pulled"

/**
 * Marks a service whose image was shipped from the builder's copy, because its registry did not respond. The value
 * names the image, with its digest if that is known.
 */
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
  noRetryLabel,
  pulledLabel,
  rotateLogsLabel,
  sourcesLabel,
  umaskLabel,
])

/**
 * Removes the labels that a deploy adds by itself, as notes or to turn on a default. An upgrade of Drydock can add them
 * to the services of an unchanged file, and nobody rolls back to undo that.
 */
export function withoutDescriptiveLabels(spec: ServiceSpec): ServiceSpec {
  const isDescriptive = (key: string): boolean => descriptiveLabels.has(key) || key.startsWith(dataFolderLabel)
  return {
    ...spec,
    Labels: Object.fromEntries(Object.entries(spec.Labels ?? {}).filter(([key]) => !isDescriptive(key))),
  }
}
