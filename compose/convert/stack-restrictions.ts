import { absolutePath } from "../../core/client-path.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import type { ServiceConfig, StackConfig } from "../config.ts"
import type { Project, Service } from "../spec/types.ts"
import { describeRemedy } from "../spec-support.ts"
import { addressOfPort } from "../stack/ports.ts"
import { type ConvertContext, descope } from "./context.ts"
import { withContainerKeys } from "./project/container-keys.ts"
import type { ProjectServices } from "./project/project-keys.ts"
import { checkNetworks, restricts } from "./project/restrictions.ts"
import { type Remarks, ServiceKeys } from "./project/service-keys.ts"
import type { StackTarget } from "./project/target.ts"

/*
 * Applies the keys that restrict a service and that `docker stack deploy` ignores. Drydock treats them as it does in a
 * project.
 */

/** The keys that `docker stack deploy` ignores and that can restrict a service, each with its name in a project. */
const projectNames = {
  cgroup_parent: "cgroup_parent",
  cgroupns_mode: "cgroup",
  ipc: "ipc",
  network_mode: "network_mode",
  security_opt: "security_opt",
  tmpfs: "tmpfs",
} as const satisfies { readonly [Key in keyof ServiceConfig]: keyof Service }

/**
 * The keys of `projectNames` that a service has, each as a fragment of a project's service. Each security option is a
 * fragment of its own.
 */
function partsOf(service: ServiceConfig): ReadonlyArray<readonly [key: string, part: Service]> {
  return Object.entries(projectNames).flatMap(([key, name]) => {
    const values =
      key === "security_opt" ? service.security_opt?.map((option) => [option]) : [Reflect.get(service, key)]
    return (values ?? []).filter((value) => value !== undefined).map((value) => [key, { [name]: value }] as const)
  })
}

/** The keys that restrict at least one service of a stack. */
export const restrictingKeys = ({ services }: StackConfig): ReadonlySet<string> =>
  new Set([...services.values()].flatMap(partsOf).flatMap(([key, part]) => (restricts(part) ? key : [])))

function restrictionsOf(service: ServiceConfig): Service {
  const parts = partsOf(service)
    .map(([, part]) => part)
    .filter(restricts)
  const ports = (service.ports ?? []).flatMap((port) => {
    const host_ip = addressOfPort(port)
    return host_ip ? [{ ...port, host_ip, published: String(port.published ?? "") }] : []
  })
  return Object.assign({}, ...parts, { ports, security_opt: parts.flatMap((part) => part.security_opt ?? []) })
}

/**
 * A stand-in project for converting the restricting keys. It suffices because none of them refers to anything else in a
 * project.
 */
const emptyProject: Project = {
  name: "",
  services: new Map(),
  networks: new Map(),
  volumes: new Map(),
  secrets: new Map(),
  configs: new Map(),
  models: new Map(),
  extensions: new Map(),
}

export function withStackRestrictions(
  specs: ReadonlyArray<ServiceSpec>,
  context: ConvertContext,
  directory: string,
  target: StackTarget | undefined,
): ProjectServices {
  const remarks: Remarks = { dropped: [], notes: [] }
  const restricting = restrictingKeys(context.config)
  const services = specs.map((spec) => {
    const name = descope(context.namespace, spec.Name)
    const service = context.config.services.get(name) ?? {}
    const keys = new ServiceKeys(name, restrictionsOf(service), spec, target, remarks)
    for (const [key, part] of partsOf(service)) {
      // A value that restricts nothing gets its own warning if its key restricts elsewhere in the stack, because the
      // list of ignored keys then leaves that key out. A dropped tmpfs matters: its folder is then on the disk, without
      // a size limit.
      const needsWarning = restricting.has(key) || part.tmpfs?.length
      if (!needsWarning || restricts(part)) continue
      for (const [inProject, value] of Object.entries(part))
        keys.drop(key, `${value} ${describeRemedy(inProject, value)}`)
    }
    checkNetworks(keys, context)
    if (keys.service.ports?.length) keys.note("publishes ports that have an address only there, on its task's node")
    return withContainerKeys(spec, keys, emptyProject, (path) => context.readFile(absolutePath(directory, path)))
  })
  return { services, ...remarks }
}
