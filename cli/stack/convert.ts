import * as Result from "effect/Result"
import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { stackFilter } from "../../client/release/namespace.ts"
import { checkManager } from "../../client/release/submit.ts"
import { dependsOnTarget, stackTarget } from "../../client/stack-target.ts"
import { descope } from "../../compose/convert/context.ts"
import { droppedText, type StackTarget } from "../../compose/convert/project/target.ts"
import { convertStack, type StackSpecs } from "../../compose/convert.ts"
import { renderErrors } from "../../compose/render.ts"
import { containerKeysOf } from "../../core/model/labels/values/container-keys.ts"
import { offerOf, simulatedKeys, simulatedMark } from "../../core/model/labels/values/offer.ts"
import { shownText } from "../../core/shown-text.ts"
import type { Cli } from "../cli.ts"
import type { StackFiles } from "./files.ts"
import { readFile } from "./files.ts"

/** Converts a stack for the cluster that the command talks to, and warns of the keys that have no effect there. */
export async function convertForCluster(cli: Cli, loaded: StackFiles, namespace: string): Promise<StackSpecs> {
  const convert = async (target?: StackTarget): Promise<StackSpecs> => {
    const converted = convertStack(loaded, { namespace, readFile, target })
    if (Result.isSuccess(converted)) return converted.success
    await loaded.checkHasBase?.()
    throw new CliError(renderErrors(converted.failure, "deploy"))
  }
  // Convert without a target first: that reports errors in the files before any request, and is enough for most stacks.
  const general = await convert()
  if (!dependsOnTarget(general)) return report(cli, general)
  await checkManager(cli)
  const nodes = await api.listNodes(cli.engine)
  const services = await api.listServices(cli.engine, { filters: [stackFilter(namespace)] })
  const deployed = services.map(({ Spec }) => Spec)
  const specs = await convert(stackTarget(nodes, deployed))
  const isSimulated = nodes.some(({ Description = {} }) => offerOf(Description).features.includes(simulatedMark))
  return report(cli, specs, isSimulated ? simulationNotes(specs) : [])
}

function report(cli: Cli, specs: StackSpecs, more: ReadonlyArray<string> = []): StackSpecs {
  const notes = [...(specs.notes ?? []), ...more].map((note) => `Note: ${note}\n`)
  cli.err(shownText(droppedText(specs.dropped ?? []) + notes.join("")))
  return specs
}

const simulationNotes = ({ namespace, services }: StackSpecs): ReadonlyArray<string> =>
  services.flatMap(({ Name, TaskTemplate }) => {
    const idle = Object.keys(containerKeysOf(TaskTemplate)).filter((member) => !simulatedKeys.includes(member))
    if (idle.length === 0) return []
    return `${descope(namespace, Name)} has settings that simulated engines show but do not apply: ${idle.join(", ")}`
  })
