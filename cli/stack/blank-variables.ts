import * as Result from "effect/Result"
import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { blankedValueRefusals } from "../../client/release/blanked-values.ts"
import { stackFilter } from "../../client/release/namespace.ts"
import { checkManager } from "../../client/release/submit.ts"
import { stackTarget } from "../../client/stack-target.ts"
import { convertStack, type StackSpecs } from "../../compose/convert.ts"
import type { Cli } from "../cli.ts"
import { readFile, type StackFiles } from "./files.ts"

/** Throws if a blank variable would empty or cut a value of a deployed service. */
export async function checkBlankVariables(cli: Cli, { reload }: StackFiles, specs: StackSpecs): Promise<void> {
  const { namespace } = specs
  await checkManager(cli)
  const services = await api.listServices(cli.engine, { filters: [stackFilter(namespace)] })
  const deployed = services.map(({ Spec }) => Spec)
  if (deployed.length === 0) return
  const target = stackTarget(await api.listNodes(cli.engine), deployed)

  const refusals = await blankedValueRefusals(cli.engine, specs, deployed, (standIn) => {
    const loaded = reload?.(standIn)
    return loaded && Result.getOrUndefined(convertStack(loaded, { namespace, readFile, target }))
  })
  if (refusals.length > 0) throw new CliError(`${refusals.join("\n")}\n\nNothing was changed.`)
}
