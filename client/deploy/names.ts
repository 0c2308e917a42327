// Refuses names that docker compose accepts and a swarm does not: with dots, or longer than a DNS label once the
// project's name is added.

import type { StackSpecs } from "../../compose/convert.ts"
import type { ComposeError } from "../../compose/errors.ts"
import { limits } from "../../core/limits.ts"
import { descope, scope } from "../../core/model/stack.ts"
import { fileNameError } from "../../nodes/manager/controlapi/secrets-and-configs.ts"
import { nameError } from "../../nodes/manager/controlapi/validate-service.ts"
import { type DeployableProject, refusalAt } from "./load.ts"

const length_max = limits.serviceNameLength

/**
 * Refuses each service, network, secret and config with an invalid name, at its line. If the project `isDeployed`,
 * renaming it is advised only if nothing else helps, because it would get new volumes.
 */
export function invalidNames(
  loaded: DeployableProject,
  { namespace, services, networks, secrets, configs }: StackSpecs,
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

    const aliases = [...(service.networks?.keys() ?? [])].map((network) => `${network}: { aliases: [${key}] }`)
    const keepName = aliases.length > 0 ? `. To keep its DNS name, give it "networks: { ${aliases.join(", ")} }"` : ""
    return refuse(`rename it to ${descope(namespace, renamed)}, also in depends_on and links${keepName}`)
  })

  const others = [
    ["network", project.networks, networks.map(({ name }) => name), nameError],
    ["secret", project.secrets, secrets.map(({ Name }) => Name), fileNameError],
    ["config", project.configs, configs.map(({ Name }) => Name), fileNameError],
  ] as const
  const ofOthers = others.flatMap(([kind, declared, names, errorIn]) => {
    const used = new Set(names)
    return [...declared].flatMap(([key, { name = "" }]) => {
      // The dots in a bridge network's name were replaced by hyphens.
      const given = [name, name.replaceAll(".", "-")].find((spelling) => names.includes(spelling))
      if (given === undefined || errorIn(given) === undefined) return []
      const hint = `give it "name: ${unusedName(given, used)}" under the top-level key ${kind}s`
      return refusalAt(loaded, [`${kind}s`, key], `${kind} ${key}: ${whyInvalid(given)}`, hint)
    })
  })
  return [...ofServices, ...ofOthers]
}

const whyInvalid = (name: string): string =>
  name.length > length_max ? `the name ${name} is too long for a cluster` : `a cluster does not allow the name ${name}`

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
