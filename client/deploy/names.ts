// Docker compose accepts names that a swarm refuses: with dots, or longer than a DNS label once the project's is added.

import type { StackSpecs } from "../../compose/convert.ts"
import type { ComposeError } from "../../compose/errors.ts"
import { limits } from "../../core/limits.ts"
import { descope, scope } from "../../core/model/stack.ts"
import { nameError } from "../../nodes/manager/controlapi/validate-service.ts"
import { type DeployableProject, refusalAt } from "./load.ts"

const length_max = limits.serviceNameLength

/** Refuses each such service and network at its line. `isDeployed`: another project name would mean other volumes. */
export function invalidNames(
  loaded: DeployableProject,
  { namespace, services, networks }: StackSpecs,
  isDeployed: boolean,
): ReadonlyArray<ComposeError> {
  const { project } = loaded
  const taken = new Set([...project.services.keys()].map((key) => scope(namespace, key)))
  const keys = [...project.services.keys(), ...project.networks.keys()]
  const shorterProject = validName(namespace, length_max - 1 - Math.max(...keys.map((key) => key.length)))

  const ofServices = services.flatMap(({ Name }) => {
    const key = descope(namespace, Name)
    const service = project.services.get(key)
    if (service === undefined || nameError(Name) === undefined) return []
    const refuse = (hint: string) => refusalAt(loaded, ["services", key], `service ${key}: ${whyInvalid(Name)}`, hint)

    const renamed = unusedName(Name, taken)
    const canShorten = shorterProject !== "" && nameError(scope(shorterProject, key)) === undefined
    if ((canShorten && !isDeployed) || !renamed.startsWith(scope(namespace, "")))
      return refuse(`give the project a shorter name, such as with -p ${shorterProject || "app"}`)

    const [network] = service.networks?.keys() ?? []
    const alias = `. To keep its DNS name, give it "networks: { ${network}: { aliases: [${key}] } }"`
    return refuse(`rename it to ${descope(namespace, renamed)}, also in depends_on and links${network ? alias : ""}`)
  })

  const used = new Set(networks.map(({ name }) => name))
  const ofNetworks = [...project.networks].flatMap(([key, { name = "" }]) => {
    const given = [name, name.replaceAll(".", "-")].find((spelling) => used.has(spelling))
    if (given === undefined || nameError(given) === undefined) return []
    const hint = `under the top-level key networks, write "${key}: { name: ${unusedName(given, used)} }"`
    return refusalAt(loaded, ["networks", key], `network ${key}: ${whyInvalid(given)}`, hint)
  })
  return [...ofServices, ...ofNetworks]
}

const whyInvalid = (name: string): string =>
  name.length > length_max
    ? `its name on the cluster, ${name}, has more than ${length_max} characters`
    : "a name on a cluster has no dots, and ends with a letter or a digit"

const validName = (name: string, length: number): string =>
  name
    .replace(/[^\w-]/g, "-")
    .slice(0, Math.max(0, length))
    .replace(/^[-_]+|[-_]+$/g, "")

/** A valid name like this one. It is added to `taken`. */
function unusedName(name: string, taken: Set<string>): string {
  for (let count = 1; ; count++) {
    const suffix = count === 1 ? "" : `-${count}`
    const candidate = validName(name, length_max - suffix.length) + suffix
    if (taken.has(candidate)) continue
    taken.add(candidate)
    return candidate
  }
}
