import type { Mount } from "../../core/model/container-spec.ts"
import { filesImageOf } from "../../core/model/data/project-files.ts"
import { hooksLabel, hooksOf } from "../../core/model/labels/values/hooks.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { useOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isShipped } from "../../core/model/shipped-image.ts"
import { descope, imageLabel, stackNameOf } from "../../core/model/stack.ts"

/**
 * The name of the stand-in for a built image. The table of images does not know it, because nothing is known about the
 * content of a build.
 */
export const builtImage = (key: string): string => `built.invalid/${key.toLowerCase().replace(/[^a-z\d]+/g, "-")}-build`

/** Replaces a spec's shipped images with stand-ins, and removes its project files, because a snapshot has no layers. */
export function withoutShipments(spec: ServiceSpec): ServiceSpec {
  const { ContainerSpec: container = {} } = spec.TaskTemplate
  const Image = isShipped(container.Image ?? "") && builtImage(descope(stackNameOf(spec) ?? "", spec.Name))
  const hasShippedStep = hooksOf(spec.TaskTemplate).PreStart?.some((step) => isShipped(step.Image ?? ""))
  const { [hooksLabel.name]: _, ...withoutHooks } = container.Labels ?? {}
  const ContainerSpec = {
    ...container,
    ...(Image && { Image }),
    ...(hasShippedStep && { Labels: withoutHooks }),
    ...(container.Mounts && { Mounts: container.Mounts.map(withoutFiles) }),
  }

  // Snapshots of 0.5.0 omit the policy of a single mount. A deploy sets it to "follow".
  const labels = Object.entries(spec.Labels ?? {}).map(([name, value]) => [
    name,
    name.startsWith(`${volumeLabel}.`) ? value || "follow" : value,
  ])
  const Labels = { ...Object.fromEntries(labels), ...(Image && { [imageLabel]: Image }) }
  return { ...spec, ...(spec.Labels && { Labels }), TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } }
}

function withoutFiles(mount: Mount): Mount {
  const { VolumeOptions: _, ...plain } = mount
  return filesImageOf(mount) === undefined
    ? mount
    : { ...plain, ReadOnly: Boolean(mount.Source) && !useOf(mount).isWritable }
}
