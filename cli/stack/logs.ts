import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { findHint } from "../../client/name-hint.ts"
import { checkStackName, stackFilter } from "../../client/release/namespace.ts"
import type { Service } from "../../client/types.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { descope, scope } from "../../core/model/stack.ts"
import type { Cli } from "../cli.ts"
import { atLeast, command as define } from "../command.ts"
import { taskLogFlags } from "../logs/flags.ts"
import { type LogTarget, printTaskLogs, serviceTarget } from "../logs/task-logs.ts"

export const command = define({
  usage: "[OPTIONS] STACK [SERVICE...]",
  arity: atLeast(1),
  flags: taskLogFlags,
  examples: [
    ["drydock stack logs --follow --tail 10 app", "Follow the logs of all services"],
    ["drydock stack logs --since 5m app web db", "Show the last five minutes of two services"],
  ],
  async run(cli, { flags, args: [name = "", ...wanted] }) {
    const stack = checkStackName(name)
    const services = await api.listServices(cli.engine, { filters: [stackFilter(stack)] })
    if (services.length === 0)
      throw new CliError(`nothing found in stack: ${stack}${await findHint(cli.engine, stack, "stack")}`)

    const all = services.map(({ Spec }) => Spec).sort((a, b) => (a.Name < b.Name ? -1 : 1))
    const named = wanted.map((word) => {
      const found = all.find(({ Name }) => Name === scope(stack, word)) ?? all.find(({ Name }) => Name === word)
      if (found) return found
      const names = all.map(({ Name }) => descope(stack, Name)).join(", ")
      throw new CliError(`stack ${stack} has no service ${word}; it has ${names}`)
    })

    const targetsOf = (spec: ServiceSpec): ReadonlyArray<LogTarget> => {
      const target = serviceTarget(spec.Name, spec)
      if (!target.tty || flags.raw || named.includes(spec)) return [target]
      cli.err(`${spec.Name} is left out: the logs of a service with a tty need --raw\n`)
      return []
    }
    const isWanted = ({ Name }: ServiceSpec): boolean => named.length === 0 || named.some((spec) => spec.Name === Name)
    const newServices = watchServices(cli, stack, services)
    const findNew = async (signal: AbortSignal) => (await newServices(signal)).filter(isWanted).flatMap(targetsOf)

    const targets = [...new Set(named.length > 0 ? named : all)].flatMap(targetsOf)
    await printTaskLogs(cli, targets, flags, flags.follow ? findNew : undefined)
  },
})

/** Returns a function that lists the services that the stack has gained since its last call. */
function watchServices(
  cli: Cli,
  stack: string,
  first: ReadonlyArray<Service>,
): (signal: AbortSignal) => Promise<ReadonlyArray<ServiceSpec>> {
  const known = new Set(first.map(({ ID }) => ID))
  let isFailing = false

  return async (signal) => {
    try {
      const services = await api.listServices(cli.engine, { filters: [stackFilter(stack)], signal })
      const added = services.filter(({ ID }) => !known.has(ID))
      for (const { ID } of added) known.add(ID)
      isFailing = false
      return added.map(({ Spec }) => Spec)
    } catch (error) {
      // The open logs survive an election, so the search for new services does too.
      if (signal.aborted || !(error instanceof CliError)) throw error
      if (!isFailing) cli.err(`cannot look for new services at the moment: ${error.message}\n`)
      isFailing = true
      return []
    }
  }
}
