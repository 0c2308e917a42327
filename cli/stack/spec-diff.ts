import { imageLabel } from "../../compose/index.ts"
import { taggedImage } from "../../core/image-name.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { type Change, diffSpecs } from "../../scheduler/spec-diff.ts"

/** An image that the file names as before is the same, whatever digest it was resolved to. */
const withSameImage = (present: ServiceSpec, desired: ServiceSpec): ServiceSpec => {
  const container = present.TaskTemplate.ContainerSpec
  const image = container?.Image
  if (image === undefined) return present
  const same =
    present.Labels?.[imageLabel] === desired.Labels?.[imageLabel] ||
    taggedImage(image.replace(/@sha256:.*$/, "")) === taggedImage(desired.TaskTemplate.ContainerSpec?.Image ?? "")
  const Image = same ? (desired.TaskTemplate.ContainerSpec?.Image ?? image) : image
  return { ...present, TaskTemplate: { ...present.TaskTemplate, ContainerSpec: { ...container, Image } } }
}

/** What deploying a spec from a file would change, sorted by path. */
export const specChanges = (
  present: ServiceSpec,
  desired: ServiceSpec,
  networkName: (id: string) => string,
): ReadonlyArray<Change> => diffSpecs(withSameImage(present, desired), desired, networkName)
