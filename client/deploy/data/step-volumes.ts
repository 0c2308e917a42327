// Warns that a `pre_start` step, as a job, gets empty anonymous volumes. Under docker compose, it shares those of its
// service.

import { taggedImage } from "../../../core/image-name.ts"
import { imageVolume, useOf, usesOf } from "../../../core/model/mounts.ts"
import { descope } from "../../../core/model/stack.ts"
import { linesOf } from "../../tasks/output.ts"
import { imageOf } from "../convert.ts"
import type { BuiltDeployment } from "../deployment.ts"
import type { Deployer } from "../events.ts"
import { serviceKeyOf, tagOf } from "../images/held-tags.ts"
import { findOnNodes } from "../images/moved-tags.ts"
import { volumesOfImage } from "./image-volumes.ts"

export async function warnOfStepVolumes(caller: Deployer, built: BuiltDeployment): Promise<void> {
  const { specs, deployed, namespace, nodes, volumes } = built
  for (const spec of specs.services) {
    if (!specs.services.some(({ Name }) => Name !== spec.Name && serviceKeyOf(Name) === spec.Name)) continue
    // The manager need not pull an image that a node runs.
    const running = deployed.filter((other) => tagOf(other) === taggedImage(imageOf(spec))).map(imageOf)
    const [known] = (await findOnNodes(caller, running, nodes)).values()
    const declared = known?.Volumes ?? (await volumesOfImage(caller, built, spec)) ?? []
    const uses = [...declared.map((path) => useOf(imageVolume(`/${path}`))), ...usesOf(spec)]

    for (const { kind, target, isWritable } of new Map(uses.map((use) => [use.target, use])).values()) {
      if (kind !== "anonymous" || !isWritable) continue
      const data = volumes.find(
        ({ Origin }) => Origin?.Kind === "anonymous" && Origin.Service === spec.Name && Origin.Target === target,
      )
      const fact = `pre_start of ${descope(namespace, spec.Name)} gets an empty volume in ${target}, not the service's anonymous one`
      const keeping = data ? `, with 'name: ${data.Name}' to keep the data` : ""
      caller.err(linesOf([`Warning: ${fact}. If a step uses that folder, mount a named volume there${keeping}`]))
    }
  }
}
