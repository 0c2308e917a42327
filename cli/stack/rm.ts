import * as api from "../../client/api/index.ts"
import { at } from "../../client/engine-client.ts"
import { CliError, forEach, isNotFound } from "../../client/errors.ts"
import { limitAfter, outlastingElections, poll } from "../../client/poll.ts"
import { checkStackName, stackFilter } from "../../client/release/namespace.ts"
import { RemovalWait } from "../../client/tasks/removal-wait.ts"
import { unfinishedTasks } from "../../client/tasks/task-states.ts"
import type { Config, Secret, Service } from "../../client/types.ts"
import { isOfProject } from "../../core/model/labels/project-labels.ts"
import { bool } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { atLeast, command as define } from "../command.ts"
import { warnOfCutImports } from "./cut-imports.ts"

export const command = define({
  usage: "[OPTIONS] STACK [STACK...]",
  arity: atLeast(1),
  flags: { detach: bool("Do not wait for stack removal", { short: "d" }) },
  examples: [["drydock stack rm app", "Remove a stack and wait until its tasks have stopped"]],
  run: (cli, { flags, args }) => {
    args.forEach(checkStackName)
    return forEach(args, (stack) => removeStack(cli, stack, flags.detach))
  },
})

/** Removes a stack's objects. Unless detached, it waits for the tasks on all nodes that are not down. */
export async function removeStack(first: Cli, stack: string, detach: boolean): Promise<void> {
  const objects = await stackObjects(first, stack)
  const cli = outlastingElections(first)
  if (objects.length === 0) {
    cli.err(`Nothing found in stack: ${stack}\n`)
    return
  }
  if (objects.some((object) => object.isOfProject)) await warnOfCutImports(cli, stack, objects.filter(isService))
  let failed = false
  const removeAll = async (some: ReadonlyArray<StackObject>, retry: boolean) => {
    for (const object of some) failed = !(await remove(cli, object, retry)) || failed
  }
  await removeAll(objects.filter(isService), false)
  if (!detach) await waitOnTasks(cli, stack, objects)
  await removeAll(
    detach ? objects.filter((object) => !isService(object)) : [...objects.filter(isNetwork), ...objects.filter(isFile)],
    !detach,
  )
  if (failed) throw new CliError(`failed to remove some resources from stack: ${stack}`)
}

const isService = ({ kind }: StackObject): boolean => kind === "service"
const isNetwork = ({ kind }: StackObject): boolean => kind === "network"
const isFile = ({ kind }: StackObject): boolean => kind === "secret" || kind === "config"

interface StackObject {
  readonly kind: "service" | "secret" | "config" | "network"
  readonly id: string
  readonly name: string
  readonly isOfProject?: boolean
  readonly service?: Service
}

/** The services, secrets, configs and networks with the stack's label, in that order. */
async function stackObjects(cli: Cli, stack: string): Promise<ReadonlyArray<StackObject>> {
  const filters = [stackFilter(stack)]
  const services = await api.listServices(cli.engine, { filters })
  const networks = await api.listNetworks(cli.engine, { filters })
  const secrets = await api.listData(cli.engine, "secret", { filters })
  const configs = await api.listData(cli.engine, "config", { filters })
  const object =
    (kind: StackObject["kind"]) =>
    (one: Service | Secret | Config): StackObject => ({
      kind,
      id: one.ID,
      name: one.Spec.Name,
      isOfProject: isOfProject(one.Spec.Labels ?? {}),
    })
  return [
    ...services
      .map((service) => ({ ...object("service")(service), service }))
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
    ...secrets.map(object("secret")),
    ...configs.map(object("config")),
    ...networks.map((network): StackObject => ({ kind: "network", id: network.Id, name: network.Name })),
  ]
}

/**
 * How long to retry removing an object that is in use. Engines release a network a little after the last task on it has
 * ended.
 */
const inUseMaxMs = 10_000

/**
 * Removes one object and prints it. Returns false if that fails, and prints the error. With `retry`, objects in use are
 * tried again for a while.
 */
async function remove(cli: Cli, { kind, id, name }: StackObject, retry = false): Promise<boolean> {
  cli.out(`Removing ${kind} ${name}\n`)
  const limit = limitAfter(cli, retry ? inUseMaxMs : 0)
  return poll(cli, async () => {
    try {
      await cli.engine.delete(at(`${kind}s`, id))
      return true
    } catch (error) {
      if (!(error instanceof CliError)) throw error
      if (retry && isNotFound(error)) return true
      if (/in use|active endpoints/.test(error.message) && !limit.isOver) return undefined
      cli.err(`Failed to remove ${kind} ${id}: ${error.message}\n`)
      return false
    }
  })
}

/**
 * Waits until the stack's tasks have stopped. Throws if the stack is deployed again meanwhile, because its networks,
 * secrets and configs are needed then.
 */
async function waitOnTasks(cli: Cli, stack: string, removed: ReadonlyArray<StackObject>): Promise<void> {
  const wait = new RemovalWait(
    cli,
    removed.flatMap(({ service }) => service ?? []),
  )
  const haveStopped = async (): Promise<true | undefined> => {
    const remaining = await unfinishedTasks(cli, stack)
    const services = await api.listServices(cli.engine, { filters: [stackFilter(stack)] })
    if (services.some(({ ID }) => !removed.some(({ id }) => id === ID))) {
      const kept = "Its networks, secrets and configs were kept"
      throw new CliError(`stack ${stack} was deployed again while it was being removed. ${kept}`)
    }
    // The tasks of a service that could not be removed will not stop.
    const stopping = remaining.filter(({ ServiceID }) => !services.some(({ ID }) => ID === ServiceID))
    return (await wait.isOver(stopping)) || undefined
  }
  // The poll does not retry errors, because the requests themselves already wait for a manager.
  await poll(cli, haveStopped, { silence_ms: 0 })
}
