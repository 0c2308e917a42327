// Copies the images of `pre_start` steps to the nodes. A deploy leaves it to the nodes to pull them, but those of a
// rehearsal reach no registry.

import { Readable } from "node:stream"
import { at } from "../../../client/engine-client.ts"
import { interruptible } from "../../../client/interruptible.ts"
import { progressOf } from "../../../client/stream.ts"
import type { Project } from "../../../compose/spec/types.ts"
import { splitTag, taggedImage } from "../../../core/image-name.ts"
import type { RealCluster } from "./cluster.ts"
import { copiedName, nodeNames, stepsOf } from "./project.ts"

export function stepImagesOf({ services }: Project): ReadonlySet<string> {
  const steps = [...services.values()].flatMap(stepsOf)
  return new Set(steps.flatMap(({ image }) => (image ? taggedImage(image) : [])))
}

/** Copies an image of the outer engine to every node. */
export function copyToNodes({ id, cli, folder, machines }: RealCluster, image: string): Promise<void> {
  return interruptible(cli, async (signal) => {
    const name = copiedName(id, image)
    const [repo, tag] = splitTag(name)
    if (name !== image) await machines.engine.post(at("images", image, "/tag"), { query: { repo, tag }, signal })

    for (const node of nodeNames) {
      const body = Readable.from(machines.engine.stream(at("images", name, "/get"), { signal }))
      const answer = folder.engine(node).stream("/images/load", { method: "POST", body, signal })
      // An error arrives as one of the messages.
      for await (const _ of progressOf(answer));
    }
  })
}
