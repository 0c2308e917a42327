import * as Result from "effect/Result"
import { quote } from "../core/go/quote.ts"
import type { Checkout } from "../core/model/in-place.ts"
import type { ConfigSpec, SecretSpec } from "../core/model/secrets-and-configs.ts"
import type { ServiceSpec } from "../core/model/service.ts"
import { withChecks } from "./convert/checks.ts"
import { type ConvertContext, refuse } from "./convert/context.ts"
import { parseImage } from "./convert/image.ts"
import { convertNetworks, type StackNetworks } from "./convert/networks.ts"
import { withProjectKeys } from "./convert/project/project-keys.ts"
import type { DroppedKey, StackTarget } from "./convert/project/target.ts"
import { projectFileNotes } from "./convert/project-files.ts"
import { convertConfigs, convertSecrets } from "./convert/references.ts"
import { convertService } from "./convert/service.ts"
import { withStackRestrictions } from "./convert/stack-restrictions.ts"
import type { ComposeError } from "./errors.ts"
import { withHint } from "./hints.ts"
import type { LoadedStack, ReadFile } from "./load.ts"

/**
 * The specs of a stack, in the order in which `docker stack deploy` creates them, each kind sorted by name. Networks
 * are referred to by name. The IDs of secrets and configs are empty until they are deployed.
 */
export interface StackSpecs extends StackNetworks {
  readonly namespace: string
  readonly secrets: ReadonlyArray<SecretSpec>
  readonly configs: ReadonlyArray<ConfigSpec>
  /** The services' specs. In a project, they are in the order of their dependencies. */
  readonly services: ReadonlyArray<ServiceSpec>
  /**
   * The names of the services that are left out, because only some are deployed, or because the cluster cannot run
   * checks.
   */
  readonly skipped?: ReadonlyArray<string>
  /** The names of the deployed jobs with triggers that the files no longer have. */
  readonly retired?: ReadonlyArray<string>
  /**
   * The folder in which a project runs in place. `leavesCheckout` is set if the project stops using the folder that it
   * had.
   */
  readonly checkout?: Checkout
  readonly leavesCheckout?: boolean
  /**
   * A project's keys that have no effect because of their value or of the cluster. Keys that never have one are in
   * `LoadedStack.ignored`.
   */
  readonly dropped?: ReadonlyArray<DroppedKey>
  /** Sentences about a project's keys that are kept, but may not do what the user expects. */
  readonly notes?: ReadonlyArray<string>
}

export interface ConvertOptions {
  /** The name of the stack. */
  readonly namespace: string
  /** Reads the file of a secret or config, by absolute path. */
  readonly readFile: ReadFile
  /**
   * The cluster to deploy to. Without it, a cluster of this release is assumed, whose daemons allow nothing, and keys
   * are never refused but listed in `dropped`.
   */
  readonly target?: StackTarget | undefined
  /** Whether the caller ships the project's mounted files to the nodes, so that no note about them is needed. */
  readonly shipsFiles?: boolean
}

/** Docker's error for an invalid stack name; undefined if it is valid. Names of only blanks and quotes are invalid. */
const stackNameError = (namespace: string): string | undefined =>
  namespace.replace(/[\s'"]/g, "") === "" ? `invalid stack name: ${quote(namespace)}` : undefined

const sorted = <T>(map: ReadonlyMap<string, T>): ReadonlyArray<readonly [string, T]> =>
  [...map].sort(([a], [b]) => (a < b ? -1 : 1))

/**
 * Checks that each service has a valid image. This comes before the other checks, and one failure fails the whole
 * deploy.
 */
const checkImages = (context: ConvertContext, isProject: boolean): void => {
  for (const [key, { image, build }] of sorted(context.config.services)) {
    if (isProject && image === undefined && build !== undefined) {
      const advice = `Use 'drydock deploy', or add "image: REGISTRY/${key}", and run 'drydock compose build --push'`
      refuse(context, ["services", key, "build"], `service ${key}: nodes do not build images. ${advice}`)
      continue
    }
    const parsed = image === undefined ? Result.fail("no image specified") : parseImage(image)
    if (Result.isFailure(parsed)) {
      refuse(context, ["services", key, "image"], `invalid image reference for service ${key}: ${parsed.failure}`)
    }
  }
}

/** Converts a loaded stack to Swarm's specs. If there are several errors, the first one is Docker's. */
export const convertStack = (
  loaded: LoadedStack,
  { namespace, readFile, target, shipsFiles }: ConvertOptions,
): Result.Result<StackSpecs, ReadonlyArray<ComposeError>> => {
  const errors: Array<ComposeError> = []
  const { config, documents, source, forDeploy } = loaded
  const context: ConvertContext = { namespace, config, documents, readFile, errors }
  const badName = stackNameError(namespace)
  if (badName !== undefined) refuse(context, [], badName)
  checkImages(context, source !== undefined)
  // The hint names variables that only .env sets, since they are the likely cause of an error.
  const failure = () => Result.fail(withHint(errors, forDeploy?.notes[0]))
  if (errors.length > 0) return failure()
  const specs: StackSpecs = {
    namespace,
    ...convertNetworks(config, namespace),
    secrets: convertSecrets(context),
    configs: convertConfigs(context),
    services: sorted(config.services).map(([key, service]) => convertService(context, key, service)),
  }
  if (errors.length > 0) return failure()
  const directory = (source ?? forDeploy)?.directory
  if (directory === undefined) return checked(specs, context, target)
  const { services, dropped, notes } = source
    ? withProjectKeys(specs.services, context, source, target)
    : withStackRestrictions(specs.services, context, directory, target)
  for (const { service, key, reason, isRestriction } of dropped) {
    if (!isRestriction || !target) continue
    const message = `service ${service} is not deployed without its restriction ${key}: ${reason}`
    refuse(context, ["services", service, ...key.split(".")], message)
  }
  if (errors.length > 0) return Result.fail(errors)
  const all = [...(forDeploy?.notes ?? []), ...notes, ...(shipsFiles ? [] : projectFileNotes(context, directory))]
  return checked({ ...specs, services, dropped, notes: all }, context, target)
}

function checked(
  specs: StackSpecs,
  context: ConvertContext,
  target: StackTarget | undefined,
): Result.Result<StackSpecs, ReadonlyArray<ComposeError>> {
  const { services, skipped, dropped } = withChecks(specs.services, context, target)
  if (context.errors.length > 0) return Result.fail(context.errors)
  if (skipped.length === 0) return Result.succeed({ ...specs, services })
  return Result.succeed({ ...specs, services, skipped, dropped: [...(specs.dropped ?? []), ...dropped] })
}
