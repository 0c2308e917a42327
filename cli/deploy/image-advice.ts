// The rows of the plan that say where each image comes from.

import { imageOf } from "../../client/deploy/convert.ts"
import type { BuiltDeployment } from "../../client/deploy/deployment.ts"
import { platformName } from "../../client/deploy/images/platforms.ts"
import type { BuildChoice } from "../../client/deploy/images/rules.ts"
import { isShipped, unbuiltImage } from "../../core/model/shipped-image.ts"
import { descope } from "../../core/model/stack.ts"
import { type Row, rowFor } from "../stack/plan/rows.ts"
import { counted } from "../watch/words.ts"
import type { News } from "./news.ts"

export const imageRows = (deployment: BuiltDeployment, news: News): ReadonlyArray<Row> => [
  ...shippedRows(deployment, news),
  ...choiceRows(deployment, news),
  ...versionRows(deployment),
]

const versionRows = ({ firstVersions, namespace, images }: BuiltDeployment): ReadonlyArray<Row> => [
  ...[...firstVersions].flatMap(([name, { image, source }]) =>
    image
      ? rowFor("image", [descope(namespace, name)], `starts on existing data, so it keeps the version ${source}`)
      : rowFor(
          "warning",
          [descope(namespace, name)],
          `the version that wrote its data is unknown, because ${source}. Another version may open it, unless the tag names the right one`,
        ),
  ),
  ...images.unpublished.flatMap((key) => {
    const reason = images.copies.get(key)?.reason
    return rowFor(
      "warning",
      reason ? [key] : [],
      `gets the builder's copy, because the registry did not answer: ${reason}`,
    )
  }),
]

/**
 * The rows about services that are not built. Each plan has them, because a change of such a service's sources is not
 * deployed.
 */
function choiceRows({ builds, selected, images, shipped }: BuiltDeployment, news: News): ReadonlyArray<Row> {
  const chosen = (choice: BuildChoice): ReadonlyArray<string> => selected.filter((key) => builds.get(key) === choice)
  const copied = chosen("not-built").filter((key) => images.unpublished.includes(key))
  const pulled = chosen("not-built").filter((key) => !copied.includes(key))
  const stillBuilt = chosen("still-built").filter((key) => news.changes(key, imageOf))
  const failed = selected.filter((key) => shipped.images.get(key)?.name === unbuiltImage)

  return [
    ...rowFor(
      "image",
      chosen("pulled"),
      "pulled, not built, because of pull_policy. To build it, write pull_policy: build",
    ),
    ...rowFor("image", pulled, "pulled, not built, because of --no-build"),
    ...rowFor("warning", copied, "neither built nor pulled. The builder's image may be older than your sources"),
    ...rowFor(
      "build",
      chosen("unpublished"),
      "built despite pull_policy, since no registry offers its image for these nodes",
    ),
    ...rowFor(
      "build",
      stillBuilt,
      "built despite pull_policy, which counts only for a new service. To pull: --no-build",
    ),
    ...rowFor("build", chosen("unanswered"), "built despite pull_policy, because the registry did not answer"),
    ...rowFor("warning", failed, "the build has failed, so this plan lacks the image's volumes and health check"),
  ]
}

function shippedRows(
  { images: { builder, platforms, unpublished, kept }, nodes }: BuiltDeployment,
  news: News,
): ReadonlyArray<Row> {
  const added = news.where((spec) => isShipped(imageOf(spec))).filter((key) => !kept.has(key))
  const where = builder?.host ?? "the manager"
  return [...new Set([...platforms.values()].map(platformName))].flatMap((name) => {
    const keys = [...platforms].flatMap(([key, platform]) =>
      platformName(platform) === name && added.includes(key) ? key : [],
    )
    const able = nodes.filter(({ Description }) => platformName(Description?.Platform) === name)
    return [
      ...rowFor(
        "build",
        keys.filter((key) => !unpublished.includes(key)),
        `for ${name}, on ${where}`,
      ),
      ...rowFor(
        "image",
        keys.filter((key) => unpublished.includes(key)),
        `not pulled from a registry, but copied from ${where}`,
      ),
      ...rowFor(
        "platform",
        able.length < nodes.length ? keys : [],
        `only on the ${counted(able.length, "node")} with ${name}`,
      ),
    ]
  })
}
