import { endpoints } from "../../compose/engine/container-body.ts"
import { labels } from "../../compose/engine/labels.ts"
import type { Operation } from "../../compose/engine/operation.ts"
import type { Startable } from "../../compose/engine/plan.ts"
import type { ProjectContainer, ProjectState } from "../../compose/engine/state.ts"
import type { Hook } from "../../compose/spec/types.ts"
import { drydockVersion } from "../../core/version.ts"
import type { Caller } from "../caller.ts"
import { at } from "../engine-client.ts"
import { CliError, isNotFound, ResponseError } from "../errors.ts"
import { branchOf } from "../interruptible.ts"
import { type ExecRequest, runIn } from "../tasks/exec.ts"
import { lineWriter } from "../tasks/output.ts"
import { createContainer, putContents, referencedContainers } from "./create-container.ts"
import { networkHashOf, type OpenProject, volumeHashOf } from "./open.ts"
import { runPreStart } from "./pre-start.ts"
import { unless } from "./state.ts"
import { type Deadline, waitFor } from "./wait-for.ts"

export interface PerformOptions {
  /** The seconds that containers get to stop. By default, each has its own grace period. */
  readonly timeout?: number | undefined
  /** The project's images, for containers that are created. */
  readonly images?: ProjectState["images"]
  readonly signal?: AbortSignal
  /** The time at which waiting fails, and the timeout that it came from. */
  readonly deadline?: Deadline | undefined
  readonly onStarted?: (container: string) => void
  /** Takes the lines that hooks write. */
  readonly onHookOutput?: (container: string, line: string) => void
}

/** A message that an operation reports instead of its usual "done" status. */
export type OperationNote = string | undefined

/** Carries out one operation on the engine, and waits until it is done. */
export async function perform(
  caller: Caller,
  opened: OpenProject,
  operation: Operation,
  options: PerformOptions,
): Promise<OperationNote> {
  const { engine } = caller
  const { project } = opened
  const query = { t: options.timeout }
  switch (operation.op) {
    case "keep":
      return
    case "create network":
      // Another command of the same project may just have created it.
      await unless([409], engine.post("/networks/create", { body: networkBody(opened, operation) }))
      for (const container of operation.reconnect) await reconnect(caller, opened, operation.name, container)
      return
    case "create volume":
      await engine.post("/volumes/create", { body: volumeBody(project, operation) })
      return
    case "create container":
      await createContainer(caller, opened, operation, options)
      return
    case "pre_start":
      return runPreStart(caller, opened, operation, options)
    case "start":
      await putContents(caller, opened, operation.service, operation.name)
      await engine.post(at("containers", operation.name, "/start"))
      options.onStarted?.(operation.name)
      return untilAborted(options.signal, runHooks(caller, opened, operation, "post_start", options))
    case "restart":
      await unless([409], runHooks(caller, opened, operation, "pre_stop", options))
      await engine.post(at("containers", operation.name, "/restart"), { query })
      return runHooks(caller, opened, operation, "post_start", options)
    case "stop":
      if (!operation.isRunning) return
      await unless([404, 409], runHooks(caller, opened, operation, "pre_stop", options))
      await unless([404], engine.post(at("containers", operation.id, "/stop"), { query }))
      return
    case "remove":
      // 409 means that a container of `run --rm` is already being removed.
      await unless(
        [404, 409],
        engine.delete(at("containers", operation.id), { query: { force: 1, v: operation.volumes ? 1 : undefined } }),
      )
      return
    case "wait":
      return waitFor(caller, opened, operation, options)
    case "replace network":
      await engine.delete(at("networks", operation.name))
      return
    case "replace volume":
      await engine.delete(at("volumes", operation.name))
      return
    case "remove network":
      return removeUnused(() => engine.delete(at("networks", operation.name)))
    case "remove volume":
      return removeUnused(() => engine.delete(at("volumes", operation.name)))
    case "remove image":
      return removeUnused(() => engine.delete(at("images", operation.name)))
  }
}

/** The exec request that runs a hook. */
export const requestOf = ({
  command = [],
  user,
  privileged,
  working_dir,
  environment = new Map(),
}: Hook): ExecRequest => ({
  Cmd: command,
  User: user,
  Privileged: privileged,
  WorkingDir: working_dir,
  Env: [...environment].map(([name, value]) => (value === null ? name : `${name}=${value}`)),
})

/** How many of a failed hook's last lines its error quotes. */
const hookLinesKept = 10

/** Runs a service's hooks in its container, one after the other. Throws CliError when one fails. */
async function runHooks(
  caller: Caller,
  { whole }: OpenProject,
  { service, name }: Startable,
  when: "post_start" | "pre_stop",
  { onHookOutput }: PerformOptions,
): Promise<undefined> {
  for (const hook of whole.services.get(service)?.[when] ?? []) {
    let last: ReadonlyArray<string> = []
    const { write, end } = lineWriter((line) => {
      last = [...last.slice(1 - hookLinesKept), line]
      onHookOutput?.(name, line)
    })
    const code = await runIn({ engine: caller.engine, out: write, err: write }, name, requestOf(hook))
    end()
    if (code !== 0) throw new CliError([`${service} hook exited with status ${code}`, ...last].join("\n"))
  }
}

/**
 * Waits for a hook until the signal aborts. A hook may run for long, and must not hold up Ctrl+C: it ends with its
 * container.
 */
function untilAborted(signal: AbortSignal | undefined, work: Promise<undefined>): Promise<undefined> {
  if (signal === undefined) return work
  const own = branchOf(signal)
  return new Promise((resolve, reject) => {
    const leave = () => resolve(undefined)
    own.addEventListener("abort", leave)
    work.then(resolve, reject).finally(() => own.removeEventListener("abort", leave))
    if (own.aborted) leave()
  })
}

/**
 * Reconnects a stopped container, with its aliases, to a network that was recreated. The container still has the old
 * network's ID.
 */
async function reconnect(
  caller: Caller,
  { whole }: OpenProject,
  network: string,
  { id, name, service: key }: ProjectContainer,
): Promise<void> {
  const service = whole.services.get(key) ?? {}
  const own = endpoints(whole, key, service, { name, containersOf: await referencedContainers(caller, whole, service) })
  await unless(
    [404, 500],
    caller.engine.post(at("networks", network, "/disconnect"), { body: { Container: id, Force: true } }),
  )
  await caller.engine.post(at("networks", network, "/connect"), {
    body: { Container: id, EndpointConfig: own[network] },
  })
}

/** Runs a removal, and returns a note instead of failing if the object is missing or still in use. */
async function removeUnused(act: () => Promise<void>): Promise<OperationNote> {
  try {
    await act()
    return
  } catch (error) {
    if (isNotFound(error)) return "Warning: No resource found to remove"
    if (!(error instanceof ResponseError) || (error.status !== 403 && error.status !== 409)) throw error
    return "Resource is still in use"
  }
}

interface Key {
  readonly key: string
  readonly name: string
}

const own = (name: string) => ({ [labels.project]: name, [labels.version]: drydockVersion })

function networkBody({ project: { name: projectName, networks } }: OpenProject, { key, name }: Key): object {
  const network = networks.get(key) ?? {}
  const { driver, driver_opts, internal, attachable, enable_ipv4, enable_ipv6, ipam } = network
  const Config = ipam?.config?.map(({ subnet, gateway, ip_range, aux_addresses }) => ({
    Subnet: subnet,
    Gateway: gateway,
    IPRange: ip_range,
    AuxiliaryAddresses: aux_addresses && Object.fromEntries(aux_addresses),
  }))
  return {
    Name: name,
    Driver: driver,
    Internal: internal,
    Attachable: attachable,
    EnableIPv4: enable_ipv4,
    EnableIPv6: enable_ipv6,
    Options: driver_opts && Object.fromEntries(driver_opts),
    ...(ipam && {
      IPAM: { Driver: ipam.driver ?? "default", Config, Options: ipam.options && Object.fromEntries(ipam.options) },
    }),
    Labels: {
      ...Object.fromEntries(network.labels ?? []),
      ...own(projectName),
      [labels.network]: key,
      [labels.configHash]: networkHashOf(network),
    },
  }
}

function volumeBody({ name: projectName, volumes }: OpenProject["project"], { key, name }: Key): object {
  const volume = volumes.get(key) ?? {}
  const { driver, driver_opts } = volume
  return {
    Name: name,
    Driver: driver,
    DriverOpts: driver_opts && Object.fromEntries(driver_opts),
    Labels: {
      ...Object.fromEntries(volume.labels ?? []),
      ...own(projectName),
      [labels.volume]: key,
      [labels.configHash]: volumeHashOf(volume),
    },
  }
}
