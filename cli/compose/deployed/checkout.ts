// Compares a deployed project with its checkout. Under docker compose, `run`, `start` and `restart` see the checkout,
// but on a cluster they get what was deployed.

import * as Result from "effect/Result"
import { compareWithCheckout, type ImageWish, withCheckoutImage } from "../../../client/deploy/ahead.ts"
import { deployerOf } from "../../../client/deploy/deploy.ts"
import type { DeployableProject } from "../../../client/deploy/load.ts"
import { loadWith } from "../../../client/deploy/selection.ts"
import { CliError } from "../../../client/errors.ts"
import { linesOf } from "../../../client/tasks/output.ts"
import type { Service } from "../../../client/types.ts"
import { renderErrors } from "../../../compose/render.ts"
import { isOfProject } from "../../../core/model/labels/project-labels.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { shellWord } from "../../../core/shell-word.ts"
import type { Cli } from "../../cli.ts"
import { DeployPrinter } from "../../deploy/printer.ts"
import { withParts } from "../../written.ts"
import { type Deployed, keyOf } from "./find.ts"

/** The project as a deploy reads it, with the profiles of all deployed services. */
function loadCheckout(deployed: Deployed, resolveEnvironment: boolean): DeployableProject {
  const { input } = deployed.opened
  if (input === undefined) throw new CliError("this command needs the project's files")
  const keys = deployed.services.map((service) => keyOf(deployed, service))
  const loaded = loadWith(keys, { ...input, services: [], forSwarm: true, resolveEnvironment })
  return Result.getOrThrowWith(loaded, (errors) => new CliError(renderErrors(errors, "config")))
}

/** What the command does with the services. "new image" is a run with the checkout's image. */
type Use = "restart" | "run" | "new image"

/** Warns where the deployed services differ from the checkout. It never fails the command. */
export async function noteDifferences(
  cli: Cli,
  deployed: Deployed,
  services: ReadonlyArray<Service>,
  use: Use,
): Promise<void> {
  const ofProject = services.filter(({ Spec }) => isOfProject(Spec.Labels))
  if (deployed.opened.input === undefined || ofProject.length === 0) return
  const warn = (text: string): void => cli.err(linesOf([`Warning: ${text}`]))

  try {
    const loaded = loadCheckout(deployed, false)
    const specs = ofProject.flatMap((service) =>
      loaded.project.services.has(keyOf(deployed, service)) ? service.Spec : [],
    )
    for (const { key, image, files, unseen } of await compareWithCheckout(deployerOf(cli, {}), loaded, specs)) {
      const deploy = `To apply that: drydock deploy ${shellWord(key)}`
      if (image && use !== "new image") {
        const advice = use === "run" ? "To run that image, use 'drydock compose run --pull missing'" : deploy
        warn(`${key} uses the deployed image ${image.deployed}, but the file names ${image.named}. ${advice}`)
      }
      if (files.length > 0)
        warn(`${key} uses the deployed files, but the checkout differs in ${files.join(", ")}. ${deploy}`)
      // Only `start` and `restart` warn of local data, since they follow a restore. Other commands stay quiet about
      // what a local test has left.
      for (const { name, volume } of use === "restart" ? unseen : []) {
        const copy = `tar -cf - -C ${shellWord(name)} . | drydock volume import ${shellWord(volume)}`
        warn(`${key} uses the cluster's data, not your local ${name}. If that is a backup to restore: ${copy}`)
      }
    }
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    warn(`the deployed version is used, and could not be compared with the checkout: ${error.message.split("\n")[0]}`)
  }
}

export function withNewImage(
  cli: Cli,
  deployed: Deployed,
  { Spec }: Service,
  wish: ImageWish & { readonly quiet: boolean },
): Promise<ServiceSpec> {
  // Print the build's progress to stderr, and ask nothing: standard output and input belong to the container.
  const { onEvent } = new DeployPrinter(withParts(cli, { out: cli.err, isTerminal: false }), wish).listener
  return withCheckoutImage(deployerOf(cli, { ...(onEvent && { onEvent }) }), loadCheckout(deployed, true), Spec, wish)
}
