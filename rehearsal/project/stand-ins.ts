import { hashOf } from "../../client/compose/open.ts"
import { mapServices } from "../../compose/engine/project.ts"
import type { Project } from "../../compose/index.ts"
import type { Service } from "../../compose/spec/types.ts"
import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { standInPortsLabel } from "../../sim/docker/engine/containers/policy.ts"
import { standInCheck } from "../../sim/docker/engine/containers/stand-in.ts"
import type { ServiceProfile } from "../stack/profile.ts"

/**
 * The service keys that a stand-in keeps: they decide when a container runs and whom it reaches. The other keys need
 * the user's host or images.
 */
const kept = [
  "depends_on",
  "restart",
  "scale",
  "container_name",
  "hostname",
  "links",
  "ports",
  "stop_grace_period",
] as const

/** Passwords for simulated databases, which exit without one. A finding reports whether the real ones get one. */
const passwords = new Map(["POSTGRES_PASSWORD", "MYSQL_ROOT_PASSWORD"].map((name) => [name, "rehearsal"]))

/**
 * A project that a simulated host can run. `standIns` has the container that a rehearsal of a stack would run for each
 * service.
 */
export function simulatedProject(
  project: Project,
  profiles: ReadonlyArray<ServiceProfile>,
  standIns: ReadonlyMap<string, ContainerSpec>,
): Project {
  const { services } = mapServices(project, (service, key): Service => {
    const { Image = "", Command, Args, Healthcheck, Labels = {} } = standIns.get(key) ?? {}
    const { deploy: { replicas, restart_policy } = {}, healthcheck, network_mode: mode, networks } = service
    const isAwaited = profiles.some(({ source }) => source.waitsFor.get(key) === "service_healthy")
    const mayHaveCheck = profiles.some(({ name, mayHaveHealthcheck }) => name === key && mayHaveHealthcheck)
    const test = Healthcheck?.Test ?? (isAwaited && mayHaveCheck ? ["CMD", standInCheck] : undefined)
    return {
      ...Object.fromEntries(kept.flatMap((name) => (service[name] === undefined ? [] : [[name, service[name]]]))),
      image: Image,
      environment: passwords,
      // The hash makes `up` recreate the container if any key of the real service has changed.
      labels: new Map([
        ["drydock.rehearsal", hashOf(service)],
        [standInPortsLabel, Labels[standInPortsLabel] ?? "*"],
      ]),
      deploy: { ...(replicas !== undefined && { replicas }), ...(restart_policy && { restart_policy }) },
      ...(Command && { entrypoint: Command }),
      ...(Args && { command: Args }),
      ...(test && { healthcheck: { ...healthcheck, test } }),
      ...(mode && { network_mode: mode.startsWith("container:") ? "bridge" : mode }),
      ...(networks && {
        networks: new Map([...networks].map(([name, own]) => [name, { aliases: own?.aliases ?? [] }])),
      }),
    }
  })
  const networks = [...project.networks].map(
    ([key, { name = key, internal = false }]) => [key, { name, internal }] as const,
  )
  return {
    ...project,
    services,
    networks: new Map(networks),
    volumes: new Map(),
    secrets: new Map(),
    configs: new Map(),
  }
}
