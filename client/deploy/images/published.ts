// Gathers the facts by which rules.ts lets a service run its published image although it has the key `build`.

import { imageOf, mapServices } from "../../../compose/engine/project.ts"
import type { ComposeError } from "../../../compose/errors.ts"
import type { Service } from "../../../compose/spec/types.ts"
import { taggedImage } from "../../../core/image-name.ts"
import { pulledLabel } from "../../../core/model/labels/own-labels.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { isShipped } from "../../../core/model/shipped-image.ts"
import { scope } from "../../../core/model/stack.ts"
import { registryAuth } from "../../registry/registry-auth.ts"
import type { Deadline } from "../../release/deadline.ts"
import { lookUpBriefly } from "../../release/images.ts"
import { imageOf as deployedImage } from "../convert.ts"
import { type DeployableProject, refusalAt } from "../load.ts"
import { type PlatformFacts, platformName, platformsFor } from "./platforms.ts"
import { type BuildChoice, type BuildFacts, buildRules, decide, gatherFacts } from "./rules.ts"

/** The choice for each service. One that is simply built has no entry. */
export type BuildChoices = ReadonlyMap<string, BuildChoice>

interface Facts extends PlatformFacts {
  readonly selected: ReadonlyArray<string>
  readonly noBuild: boolean
}

export const asksForPull = ({ image, pull_policy = "" }: Service = {}): boolean =>
  image !== undefined && ["always", "missing", "if_not_present"].includes(pull_policy)

/**
 * Decides which services are built. Services that name the same image get the same answer, so that a migration has the
 * same code as its application.
 */
export async function chooseBuilds(
  deadline: Deadline,
  facts: Facts,
  refusals: Array<ComposeError>,
): Promise<BuildChoices> {
  const { loaded } = facts
  const { services } = loaded.project
  const nameOf = (key: string): string => taggedImage(imageOf(loaded.project, key))
  const withBuild = [...services.keys()].filter((key) => services.get(key)?.build)

  const choices = new Map<string, BuildChoice>()
  for (const image of new Set(withBuild.map(nameOf))) {
    const users = [...services.keys()].filter((key) => nameOf(key) === image)
    const builders = users.filter((key) => withBuild.includes(key))
    const choice = decide(buildRules, await buildFactsOf(deadline, { image, users, builders }, facts))
    if (choice === "built") continue

    for (const key of builders) {
      if (services.get(key)?.image === undefined) {
        refusals.push(nothingToPull(loaded, key))
        continue
      }
      choices.set(key, choice)
      // Check that a registry has the image, because the builder or a node may have an old build under that name.
      const mustPull = choice === "not-built" && services.get(key)?.pull_policy !== "never"
      const lookup = mustPull ? await lookUpBriefly(deadline, image, registryAuth(deadline.caller, image)) : undefined
      if (lookup?.state === "missing") refusals.push(notPulled(loaded, key, `no registry offers ${image}`, "push it"))
      if (lookup?.state === "unanswered")
        refusals.push(
          notPulled(loaded, key, `the registry did not answer for ${image} (${lookup.reason})`, "try again"),
        )
    }
  }
  return choices
}

const nothingToPull = (loaded: DeployableProject, key: string): ComposeError =>
  refusalAt(
    loaded,
    ["services", key, "build"],
    `service ${key} has no image that --no-build could pull`,
    "add the key image, name only the other services, or deploy without --no-build",
  )

const notPulled = (loaded: DeployableProject, key: string, fact: string, remedy: string): ComposeError =>
  refusalAt(
    loaded,
    ["services", key, "image"],
    `service ${key}: ${fact}, so --no-build cannot pull it`,
    `${remedy}, or deploy without --no-build. To ship your engine's image as it is, write pull_policy: never`,
  )

interface SharedImage {
  readonly image: string
  readonly users: ReadonlyArray<string>
  /** The services in `users` that have the key `build`. */
  readonly builders: ReadonlyArray<string>
}

function buildFactsOf(deadline: Deadline, shared: SharedImage, facts: Facts): Promise<Partial<BuildFacts>> {
  const { image, users, builders } = shared
  const { project } = facts.loaded
  const specsOf = (keys: ReadonlyArray<string>): ReadonlyArray<ServiceSpec> =>
    facts.deployed.filter(({ Name }) => keys.some((key) => Name === scope(project.name, key)))
  const running = specsOf(users).map(deployedImage)
  return gatherFacts(buildRules, {
    policyPulls: builders.every((key) => asksForPull(project.services.get(key))),
    wasBuilt: running.some(isShipped) || specsOf(builders).some(({ Labels }) => !Labels?.[pulledLabel]),
    wasPulled: running.some((name) => name === image || name.startsWith(`${image}@`)),
    isSelected: users.some((key) => facts.selected.includes(key)),
    noBuild: facts.noBuild,
    registry: () => askRegistry(deadline, shared, facts),
  })
}

async function askRegistry(
  deadline: Deadline,
  { image, users }: SharedImage,
  facts: Facts,
): Promise<BuildFacts["registry"]> {
  const { state, found } = await lookUpBriefly(deadline, image, registryAuth(deadline.caller, image))
  if (found === undefined) return state === "missing" ? "lacks" : "unanswered"
  const offered = (found.Platforms ?? []).map(({ os = "", architecture = "" }) =>
    platformName({ OS: os, Architecture: architecture }),
  )
  const fits = (key: string): boolean => platformsFor(key, facts).some((name) => offered.includes(name))
  return offered.length === 0 || users.every(fits) ? "offers" : "lacks"
}

/**
 * Removes the key `build` from the services that are not built. `whole` keeps it, for builds that use them as a base.
 */
export function withoutSkippedBuilds(loaded: DeployableProject, choices: BuildChoices): DeployableProject {
  const project = mapServices(loaded.project, (service, key) => {
    const { build: _, ...rest } = service
    if (choices.get(key) === "not-built") return rest
    if (choices.get(key) !== "pulled") return service
    return { ...rest, deploy: { ...rest.deploy, labels: new Map(rest.deploy?.labels).set(pulledLabel, "true") } }
  })
  return { ...loaded, project }
}
