import * as api from "../../client/api/index.ts"
import { at } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import { wantedStack } from "../../client/wanted-stack.ts"
import type { StackSpecs } from "../../compose/index.ts"
import { limits } from "../../core/limits.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import {
  contentDigest,
  type Deployed,
  type PlanOptions,
  type ReleaseOptions,
  versionOfLabel,
  type WantedFile,
  type WantedStack,
} from "../../nodes/protocol/release.ts"
import { askForPreview, commit, isUncertain, lastRelease } from "./commit.ts"
import { checkManager } from "./convert.ts"
import type { Deadline } from "./deadline.ts"
import { exitCodes } from "./exit-codes.ts"
import { type Logins, loginsFor, type ResolveImage, resolveImages } from "./images.ts"
import { checkPlan, linesOf, stepLines } from "./output.ts"

export interface SubmitOptions
  extends Pick<PlanOptions, "prune" | "rotate" | "rerunJobs">,
    Pick<ReleaseOptions, "preview" | "after" | "commit" | "user" | "undo" | "stopMigrations" | "skipChecks"> {
  readonly resolveImage: ResolveImage
  /** The caller knows that its engine is a manager. */
  readonly isManagerChecked?: boolean
  /** Services whose tag is not resolved again, each with the deployed spec whose digest it gets. */
  readonly held?: ReadonlyMap<string, ServiceSpec>
  /** Sends the client's logins for the registries along. */
  readonly registryAuth?: boolean
  /** Prints the plan before anything is changed, in place of docker's line for each step. */
  readonly showPlan?: (preview: (kind: "steps" | "effects") => Promise<Deployed>) => Promise<void>
}

/**
 * Deploys a stack without waiting for its tasks, and prints what it does. A refusal throws. With `preview` it only
 * returns the plan, refused or not.
 */
export async function submitStack(deadline: Deadline, specs: StackSpecs, options: SubmitOptions): Promise<Deployed> {
  const { cli } = deadline
  const { resolveImage, registryAuth, held, showPlan, isManagerChecked, ...rest } = options
  if (!isManagerChecked) await checkManager(cli)
  const after = options.after ?? (await lastRelease(cli, specs.namespace))
  const logins = registryAuth ? loginsFor(cli, wantedStack(specs)) : {}
  const stack = await resolveImages(deadline, wantedStack(specs), resolveImage, logins, held)
  const how = { ...rest, keepImages: resolveImage !== "always" }
  const sent = fits(stack, logins) ? stack : withoutContent(stack)
  if (after === undefined || !fits(sent, logins)) {
    if (after !== undefined) cli.err(tooLarge)
    // Most deploys do not need the planner in this process.
    const { deployStepByStep } = await import("./step-by-step.ts")
    await showPlan?.((preview) => deployStepByStep(deadline, stack, logins, { ...how, preview }))
    return deployStepByStep(deadline, stack, logins, how)
  }
  const send = (preview = how.preview): Promise<Deployed> =>
    api.deployRelease(cli.engine, stack.Name, {
      body: bodyOf(sent, logins),
      query: { ...how, after, preview, timeout: deadline.left_ms },
    })
  if (how.preview) return send()
  await showPlan?.((preview) => askForPreview(deadline, () => send(preview)))
  return sent === stack ? commit(deadline, stack.Name, send, !showPlan) : commitAfterFiles(deadline, stack, send)
}

const tooLarge = `Warning: the services have more than the ${limits.releaseBytes / 2 ** 20} MiB of a release, so they are sent step by step\n`

const bodyOf = ({ Name: _, ...stack }: WantedStack, Logins: Logins): object => ({ ...stack, Logins })

const fits = (stack: WantedStack, logins: Logins): boolean =>
  JSON.stringify(bodyOf(stack, logins)).length <= limits.releaseBytes

function withoutContent(stack: WantedStack): WantedStack {
  const digested = ({ Data, ...file }: WantedFile): WantedFile =>
    Data ? { ...file, Digest: contentDigest({ ...file, Data }) } : file
  return { ...stack, Secrets: stack.Secrets.map(digested), Configs: stack.Configs.map(digested) }
}

/** Uploads secrets and configs that are too large for one request. No service uses them until the release is committed. */
async function commitAfterFiles(
  deadline: Deadline,
  stack: WantedStack,
  send: (preview?: "steps") => Promise<Deployed>,
): Promise<Deployed> {
  const { cli } = deadline
  const plan = await send("steps")
  if (plan.Refusals.length > 0) checkPlan(cli, plan)
  const uploaded: Array<string> = []
  try {
    for (const step of plan.Steps) {
      const { Action, Kind, Name, Labels } = step
      if (Action !== "create" || Kind === "service" || Kind === "network") continue
      const files = Kind === "secret" ? stack.Secrets : stack.Configs
      const file = files.find((one) => one.Name === (Labels?.[versionOfLabel] ?? Name))
      deadline.checkInterrupt()
      cli.out(linesOf(stepLines(step)))
      const { ID } = await api.createData(cli.engine, Kind, { body: { ...file, Name, Labels } })
      uploaded.push(at(`${Kind}s`, ID))
    }
    return await commit(deadline, stack.Name, send)
  } catch (error) {
    if (!(error instanceof CliError) || error.exitCode === exitCodes.unknown) throw error
    const removals = await Promise.allSettled(uploaded.map((path) => cli.engine.delete(path)))
    const { message } = error
    if (removals.every(({ status }) => status === "fulfilled") && !isUncertain(error)) throw error
    throw new CliError(`${message}\nNo service was changed, but new secrets or configs may be left`, exitCodes.failed)
  }
}
