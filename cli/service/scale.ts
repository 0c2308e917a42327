import * as Result from "effect/Result"
import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { withHint } from "../../client/name-hint.ts"
import type { Service } from "../../client/types.ts"
import { warnOfReset } from "../../client/volumes.ts"
import { parseInteger } from "../../core/go/strconv.ts"
import { bool } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { atLeast, command as define } from "../command.ts"
import { waitOnService } from "./wait.ts"

const usage = "SERVICE=REPLICAS [SERVICE=REPLICAS...]"
const summary = "Scale one or multiple replicated services"

export const command = define({
  usage,
  arity: atLeast(1),
  flags: { detach: bool("Exit immediately instead of waiting for the service to converge", { short: "d" }) },
  examples: [["drydock service scale web=5 worker=2", "Scale two services"]],
  async run(cli, { flags, args }) {
    const targets = args.map(readSpecifier)
    const errors: string[] = []
    const scaled: Array<readonly [name: string, before: Service]> = []
    for (const { name, replicas } of targets) {
      const outcome = await attempt(async () => void scaled.push([name, await scale(cli, name, replicas)]))
      if (outcome !== undefined) errors.push(`${name}: ${outcome}`)
    }
    for (const [name, { Spec }] of flags.detach ? [] : scaled) {
      const outcome = await attempt(() => waitOnService(cli, name))
      if (outcome !== undefined) errors.push(`${name}: ${outcome}`)
      else if (Spec.Mode?.Replicated?.Replicas === 0) await warnOfReset(cli, Spec)
    }
    if (errors.length > 0) throw new CliError(errors.join("\n"))
  },
})

function readSpecifier(specifier: string): { readonly name: string; readonly replicas: string } {
  const at = specifier.indexOf("=")
  const name = specifier.slice(0, Math.max(at, 0))
  const replicas = specifier.slice(at + 1)
  if (name !== "" && replicas !== "") return { name, replicas }
  throw new CliError(
    `invalid scale specifier '${specifier}'.\nSee 'drydock service scale --help'.\n\nUsage:  drydock service scale ${usage}\n\n${summary}`,
  )
}

/** Scales a service, and returns it as it was before. */
async function scale(cli: Cli, name: string, text: string): Promise<Service> {
  const count = Result.map(parseInteger("ParseUint", text), Number)
  if (Result.isFailure(count)) throw new CliError(`invalid replicas value ${text}: ${count.failure}`)
  const service = await withHint(
    cli.engine,
    name,
    "service",
    api.inspectService(cli.engine, name, { query: { insertDefaults: false } }),
  )
  const updated = await api.updateService(cli.engine, service.ID, {
    query: { version: service.Version.Index },
    body: { ...service.Spec, Mode: scaledMode(service, count.success) },
  })
  for (const warning of updated.Warnings ?? []) cli.err(`${warning}\n`)
  cli.out(`${name} scaled to ${count.success}\n`)
  return service
}

function scaledMode(service: Service, count: number) {
  const mode = service.Spec.Mode
  if (mode?.Replicated) return { Replicated: { ...mode.Replicated, Replicas: count } }
  if (mode?.ReplicatedJob) return { ReplicatedJob: { ...mode.ReplicatedJob, TotalCompletions: count } }
  throw new CliError("scale can only be used with replicated or replicated-job mode")
}

/** Runs `act`, and returns its error message if it throws a CliError. */
async function attempt(act: () => Promise<void>): Promise<string | undefined> {
  try {
    await act()
    return undefined
  } catch (error) {
    if (error instanceof CliError) return error.message
    throw error
  }
}
