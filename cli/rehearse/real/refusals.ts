// What a real rehearsal does not run. Its nodes share the kernel and the devices of the user's computer.

import { isDeepStrictEqual } from "node:util"
import * as Result from "effect/Result"
import { type KeyPath, loadDeployable, refusalAt } from "../../../client/deploy/load.ts"
import type { ProjectToDeploy } from "../../../client/deploy/options.ts"
import { CliError } from "../../../client/errors.ts"
import { replicasOf } from "../../../compose/engine/project.ts"
import { renderErrors } from "../../../compose/render.ts"
import type { Service } from "../../../compose/spec/types.ts"
import { containerPath } from "../../../core/container-path.ts"
import { checkLabel } from "../../../core/model/check.ts"
import { checkLimit } from "../../../rehearsal/limits.ts"
import { modeVariable } from "./mode.ts"

export const isCheckService = ({ deploy }: Service): boolean => deploy?.labels?.get(checkLabel) === "true"

const howToCheck = `A real rehearsal needs a check: a service that tests your project as a user would. For example:

  check:
    image: busybox
    command: wget -qO- http://web/a-page-that-reads-the-database
    deploy:
      labels: { ${checkLabel}: "true" }

It passes with exit code 0. You can keep it in a file of its own: -f compose.yaml -f check.yaml`

/** Throws CliError for a project that cannot be judged, is too large, or could change the user's computer. */
export function checkProject(loaded: ProjectToDeploy): void {
  const { services, volumes } = loaded.project
  const refuse = (path: KeyPath, subject: string, what: string) =>
    refusalAt(
      loaded,
      path,
      `${subject}: a real rehearsal does not allow ${what}`,
      howToRemove(String(path.findLast((part) => typeof part === "string"))),
    )

  const refusals = [...services].flatMap(([key, service]) =>
    [...hostAccessOf(service)].map(([path, what]) => refuse(["services", key, ...path], `service ${key}`, what)),
  )
  for (const [key, { driver_opts }] of volumes) {
    const [device = "", type = ""] = [driver_opts?.get("device"), driver_opts?.get("type")]
    if (reachesHost(device, false) || kernelFileSystems.includes(type))
      refusals.push(refuse(["volumes", key, "driver_opts"], `volume ${key}`, `a mount of ${device}`))
  }
  for (const path of scriptsWithoutMode(loaded)) {
    const message = `${modeVariable} is replaced when this file is read, so the check would never verify its data`
    refusals.push(refusalAt(loaded, path, message, `write $$${modeVariable}`))
  }
  if (refusals.length > 0) throw new CliError(renderErrors(refusals, "deploy"))

  const all = [...services.values()]
  checkLimit("services", all.length)
  checkLimit(
    "containers on one host",
    all.reduce((sum, service) => sum + replicasOf(service), 0),
  )
  if (!all.some((service) => isCheckService(service) && replicasOf(service) > 0)) throw new CliError(howToCheck)
}

/**
 * Finds the check commands and configs that refer to the mode variable with a single $, so that it is replaced when the
 * file is read. It detects them by reading the files again with another value.
 */
function* scriptsWithoutMode({ project, input }: ProjectToDeploy): Generator<KeyPath> {
  if (input === undefined) return
  const other = loadDeployable({ ...input, env: { ...input.env, [modeVariable]: "another" } })
  if (Result.isFailure(other)) return

  const { services, configs } = other.success.project
  for (const [key, service] of services)
    for (const field of ["command", "entrypoint"] as const)
      if (isCheckService(service) && !isDeepStrictEqual(service[field], project.services.get(key)?.[field]))
        yield ["services", key, field]
  for (const [key, { content }] of configs)
    if (content !== project.configs.get(key)?.content) yield ["configs", key, "content"]
}

/**
 * Returns advice on how to remove a key. It suggests `!reset` or `!override`, because without such a tag, the lists and
 * mappings of a second file are added to those of the first.
 */
function howToRemove(key: string): string {
  const values: Record<string, string> = { privileged: "false", driver_opts: "!reset {}", gpus: "!reset []" }
  const line = `${key}: ${values[key] ?? "!override [what you keep]"}`
  return `the nodes share your computer's kernel and devices. Add a second file with -f, and write there '${line}'`
}

const kernelFileSystems = ["devtmpfs", "proc", "sysfs"]

/** The capabilities that act on the whole kernel, such as on its clock. */
const hostCapabilities = /^(CAP_)?(ALL|SYS_MODULE|SYS_RAWIO|SYS_TIME|SYS_BOOT)$/i

function* hostAccessOf(service: Service): Generator<readonly [KeyPath, string]> {
  if (service.privileged) yield [["privileged"], "privileged"]
  for (const key of ["pre_start", "post_start", "pre_stop"] as const)
    if (service[key]?.some(({ privileged }) => privileged)) yield [[key], "a privileged hook"]

  for (const key of ["devices", "device_cgroup_rules", "gpus"] as const) if (service[key]?.length) yield [[key], key]
  if (service.deploy?.resources?.reservations?.devices?.length)
    yield [["deploy", "resources", "reservations", "devices"], "devices"]

  for (const name of service.cap_add ?? [])
    if (hostCapabilities.test(name)) yield [["cap_add"], `the capability ${name}`]
  for (const [i, { type, source = "", read_only = false }] of (service.volumes ?? []).entries())
    if (type === "bind" && reachesHost(source, read_only)) yield [["volumes", i], `a mount of ${source}`]
}

/** Whether a mount of this path reaches the user's computer. All other paths belong to the node. */
function reachesHost(path: string, isReadOnly: boolean): boolean {
  if (!path.startsWith("/")) return false
  const [, top = ""] = containerPath(path).split("/")
  return top === "" || top === "dev" || (!isReadOnly && (top === "proc" || top === "sys"))
}
