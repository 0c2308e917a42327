import { defined } from "../../compose/decoder.ts"
import { labels } from "../../compose/engine/labels.ts"
import type { Operation } from "../../compose/engine/operation.ts"
import { imageOf } from "../../compose/engine/project.ts"
import type { Step as Hook, Service } from "../../compose/spec/types.ts"
import * as api from "../api/index.ts"
import type { Caller } from "../caller.ts"
import { at } from "../engine-client.ts"
import { CliError } from "../errors.ts"
import { pullImage } from "../registry/pull.ts"
import { lineWriter, printStream } from "../tasks/output.ts"
import { makeContainer } from "./create-container.ts"
import type { OpenProject } from "./open.ts"
import { inspectImage, nameOf, numberOf, projectContainers, unless } from "./state.ts"

interface StepOptions {
  readonly signal?: AbortSignal
  readonly onHookOutput?: (container: string, line: string) => void
}

/** How many of a failed step's last lines its error quotes. */
const linesKept = 10

/**
 * Runs a service's `pre_start` steps. A container that has been started before shows that they have succeeded for this
 * definition, since a changed one recreates it. So they run again after a failure, but not for a restart or more replicas.
 */
export async function runPreStart(
  caller: Caller,
  opened: OpenProject,
  { service: key, containers }: Extract<Operation, { readonly op: "pre_start" }>,
  options: StepOptions,
): Promise<undefined> {
  const all = (await projectContainers(caller, opened.project.name, [key])).toSorted(
    (a, b) => numberOf(a) - numberOf(b),
  )
  const unstarted = all.filter(({ State }) => State === "created").map(nameOf)
  const starting = unstarted.filter((name) => containers.includes(name))
  const first = unstarted.length === all.length ? starting.slice(0, 1) : []
  for (const [index, hook] of (opened.project.services.get(key)?.pre_start ?? []).entries()) {
    for (const container of hook.per_replica ? starting : first) {
      if (!options.signal?.aborted) await runStep(caller, opened, { key, hook, number: index + 1, container }, options)
    }
  }
}

interface Step {
  readonly key: string
  readonly hook: Hook
  readonly number: number
  /** The name of the container whose volumes the step gets. */
  readonly container: string
}

async function runStep(caller: Caller, opened: OpenProject, step: Step, options: StepOptions): Promise<void> {
  const { engine } = caller
  const { project, progress } = opened
  const { key, number, container } = step
  const service = stepService(project.services.get(key) ?? {}, step, imageOf(project, key))
  const image = service.image ?? ""
  if ((await inspectImage(caller, image)) === undefined) await pullImage(caller, image, service.platform)
  const name = `${container}-pre_start-${number}`
  const remove = () => unless([404, 409], engine.delete(at("containers", name), { query: { force: 1 } }))
  // A command that was killed may have left a container with this name.
  await remove()
  progress.tell({ id: `Container ${name}`, status: "Running" })
  const own = { ...opened, project: { ...project, services: new Map([...project.services, [key, service]]) } }
  const id = await makeContainer(caller, own, key, service, {
    name,
    images: new Map(),
    labels: { [labels.oneOff]: "True" },
    oneOff: { noAliases: true, autoRemove: false },
  })
  try {
    await engine.post(at("containers", id, "/start"))
    const last = await followOutput(caller, id, container, options)
    if (options.signal?.aborted) return
    const { StatusCode } = await api.waitForContainer(engine, id)
    progress.tell({ id: `Container ${name}`, status: "Exited", end: StatusCode === 0 ? "done" : "failed" })
    if (StatusCode !== 0)
      throw new CliError([`${key} pre_start step ${number} exited with status ${StatusCode}`, ...last].join("\n"))
  } finally {
    await remove()
  }
}

/** Passes a step's output on until it exits or the signal aborts. Returns its last lines. */
async function followOutput(
  { engine }: Caller,
  id: string,
  container: string,
  { signal = new AbortController().signal, onHookOutput }: StepOptions,
): Promise<ReadonlyArray<string>> {
  let last: ReadonlyArray<string> = []
  const { write, end } = lineWriter((line) => {
    last = [...last.slice(1 - linesKept), line]
    onHookOutput?.(container, line)
  })
  const output = engine.stream(at("containers", id, "/logs"), { query: { follow: 1, stdout: 1, stderr: 1 }, signal })
  await printStream({ out: write, err: write }, output, false).catch((error: unknown) => {
    if (!signal.aborted) throw error
  })
  end()
  return last
}

/**
 * The settings of a step's container. It inherits the same settings from its service as a step in a stack does
 * (core/model/labels/values/init-step.ts).
 */
function stepService(service: Service, { hook, container }: Step, ownImage: string): Service {
  const { image = ownImage, per_replica: _, ...own } = hook
  const { network_mode, networks } = own.network_mode || own.networks ? own : service
  const both = <T>(first?: ReadonlyArray<T>, second?: ReadonlyArray<T>) =>
    second ? [...(first ?? []), ...second] : first
  return defined<Service>({
    ...own,
    image,
    platform: own.platform ?? (image === ownImage ? service.platform : undefined),
    user: hook.user ?? (image === ownImage ? service.user : undefined),
    working_dir: hook.working_dir ?? service.working_dir,
    environment: new Map([...(service.environment ?? []), ...(hook.environment ?? [])]),
    healthcheck: { disable: true },
    volumes_from: [`container:${container}`, ...(own.volumes_from ?? [])],
    secrets: both(service.secrets, own.secrets),
    configs: both(service.configs, own.configs),
    extra_hosts: both(service.extra_hosts, own.extra_hosts),
    dns: both(service.dns, own.dns),
    dns_opt: both(service.dns_opt, own.dns_opt),
    dns_search: both(service.dns_search, own.dns_search),
    network_mode,
    // The step joins the service's networks, but without its fixed addresses.
    networks: own.networks ?? (networks && new Map([...networks.keys()].map((network) => [network, null]))),
  })
}
