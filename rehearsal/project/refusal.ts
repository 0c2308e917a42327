import { ServiceError } from "../../client/errors.ts"
import { containerBody } from "../../compose/engine/container-body.ts"
import { replicasOf } from "../../compose/engine/project.ts"
import type { Project } from "../../compose/index.ts"
import type { Service } from "../../compose/spec/types.ts"
import { useOf } from "../../core/model/mounts.ts"
import { objectAt } from "../../nodes/api/http/json.ts"
import { readCreateBody } from "../../sim/docker/api/create-body.ts"
import { hostConfigError } from "../../sim/docker/api/host-config-error.ts"
import { containerError, startError } from "../../sim/docker/engine/containers/container-error.ts"
import { mountError } from "../../sim/docker/engine/volumes/mounts.ts"
import { onSimulatedHost } from "../stack/windows-paths.ts"

/** The settings that an engine may or may not accept, depending on its host or on other containers. */
const hostKeys = /^(Runtime|Device.*|StorageOpt|CpusetCpus|NanoCpus|Isolation|VolumesFrom|Links|(Ipc|Pid)Mode)$/

/**
 * The error with which any engine would refuse a container of the project, if there is one. The simulated host cannot
 * find it, because it runs only stand-ins. `madeUp` are the keys with placeholder values, whose errors are ignored.
 */
export function engineRefusal(project: Project, madeUp: Iterable<string> = []): ServiceError | undefined {
  for (const [name, service] of project.services) {
    if (replicasOf(service) === 0) continue
    const isMemoryMadeUp = [...madeUp].some((path) => path.startsWith(`services.${name}.`) && /\.mem\w+$/.test(path))
    const placeholder = isMemoryMadeUp ? /unset-|memory/i : /unset-/i
    const error = engineErrors(project, name, service).find((one) => one && !placeholder.test(one))
    if (error) return new ServiceError(name, `service "${name}": ${error}`, false)
  }
  return undefined
}

function engineErrors(project: Project, name: string, service: Service): ReadonlyArray<string | undefined> {
  const volumes = (service.volumes ?? []).map((mount) =>
    mount.source ? { ...mount, source: onSimulatedHost(mount.source) } : mount,
  )
  const body = containerBody(
    project,
    name,
    { ...service, volumes },
    { name, image: "", labels: {}, containersOf: () => [] },
  )
  const HostConfig = Object.fromEntries(Object.entries(body.HostConfig).filter(([key]) => !hostKeys.test(key)))
  const { ContainerSpec = {}, LogDriver } = readCreateBody(name, { ...body, HostConfig }, []).container.spec
  const Sysctls = Object.fromEntries(Object.keys(objectAt(HostConfig, "Sysctls")).map((key) => [key, ""]))
  const mounts = (ContainerSpec.Mounts ?? []).filter((mount) => {
    const { kind, isVolume, hostPath } = useOf(mount)
    return isVolume || kind === "tmpfs" || hostPath !== undefined
  })
  return [
    hostConfigError(HostConfig, { cpus: 1, find: () => undefined }, body),
    // Only json-file is checked, because the host may have a plugin for another log driver, or another default.
    containerError({ ContainerSpec, ...(LogDriver && service.logging?.driver === "json-file" && { LogDriver }) }, {}),
    startError({ Sysctls }, service.hostname ?? ""),
    ...mounts.map((mount) => mountError({ ...mount, Source: onSimulatedHost(mount.Source ?? "") }, () => true)),
  ]
}
