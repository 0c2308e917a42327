import * as Result from "effect/Result"
import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { blankedValueRefusals, unsetInCommands } from "../../client/release/blanked-values.ts"
import { historyIfKept } from "../../client/release/commit.ts"
import { stackFilter } from "../../client/release/namespace.ts"
import { variablesToRecord } from "../../client/release/recorded-variables.ts"
import { checkManager } from "../../client/release/submit.ts"
import type { Reconvert } from "../../client/release/variable-places.ts"
import { stackTarget } from "../../client/stack-target.ts"
import { convertStack, type StackSpecs } from "../../compose/convert.ts"
import type { UsedVariables } from "../../core/model/stack.ts"
import type { Cli } from "../cli.ts"
import { readFile, type StackFiles } from "./files.ts"

/** Throws if a variable has lost its value, and is not `allowed` to. Returns what the release records. */
export async function checkBlankVariables(
  cli: Cli,
  { uses, reload }: StackFiles,
  specs: StackSpecs,
  allowed: ReadonlyArray<string>,
): Promise<UsedVariables | undefined> {
  const { namespace } = specs
  const variables = variablesToRecord(uses)
  if (!uses.lacksValues && !specs.services.some((spec) => unsetInCommands(spec).length > 0)) return variables

  await checkManager(cli)
  const services = await api.listServices(cli.engine, { filters: [stackFilter(namespace)] })
  const deployed = services.map(({ Spec }) => Spec)
  if (deployed.length === 0) return variables
  const target = stackTarget(await api.listNodes(cli.engine), deployed)

  const reconvert: Reconvert = (standIn) => {
    const loaded = reload(standIn)
    return loaded && Result.getOrUndefined(convertStack(loaded, { namespace, readFile, target }))
  }
  const recorded = (await historyIfKept(cli, namespace))?.Variables
  const refusals = await blankedValueRefusals(cli.engine, {
    wanted: specs,
    uses,
    reconvert,
    deployed,
    recorded,
    allowed,
  })
  if (refusals.length > 0) throw new CliError(`${refusals.join("\n")}\n\nNothing was changed.`)
  return variables
}
