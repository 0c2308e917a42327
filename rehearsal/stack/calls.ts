import { descope, type StackSpecs } from "../../compose/index.ts"
import { addressesOf, withoutTasks } from "../../core/model/addresses.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { takesNoRequests } from "./roles.ts"

/** The services that each service needs in order to respond. */
export type Calls = ReadonlyMap<string, ReadonlyArray<string>>

/** The DNS names of a service other than its full name: its name in the stack file, and its aliases. */
export const hostNamesOf = ({ Name, TaskTemplate }: ServiceSpec, namespace: string): ReadonlyArray<string> => [
  descope(namespace, Name),
  ...(TaskTemplate.Networks ?? []).flatMap(({ Aliases = [] }) => Aliases),
]

export const networksOf = ({ TaskTemplate }: ServiceSpec): ReadonlyArray<string> =>
  (TaskTemplate.Networks ?? []).flatMap(({ Target }) => Target ?? [])

export const shareNetwork = (a: ServiceSpec, b: ServiceSpec): boolean =>
  networksOf(a).some((network) => networksOf(b).includes(network))

/**
 * Guesses which services each service calls: those that its environment or command names as a host, and those in its
 * `depends_on` that take requests.
 */
export function guessCalls(stack: StackSpecs, dependsOn: Calls): Calls {
  const deaf = stack.services.flatMap(({ Name, TaskTemplate: { ContainerSpec = {} } }) => {
    const name = descope(stack.namespace, Name)
    return takesNoRequests(name, ContainerSpec) ? name : []
  })
  const awaited = (name: string): ReadonlyArray<string> =>
    dependsOn.get(name)?.filter((one) => !deaf.includes(one)) ?? []
  const named = servicesNamed(stack, /^(environment|command)/)
  return new Map([...named].map(([name, others]) => [name, [...new Set([...awaited(name), ...others])]]))
}

/**
 * For each service, the services that its command or health check connects to, such as a database that a script waits
 * for.
 */
export const programCalls = (stack: StackSpecs): Calls => servicesNamed(stack, /^(command|healthcheck)/)

function servicesNamed({ services, namespace }: StackSpecs, keys: RegExp): Calls {
  const names = new Map(services.map((spec) => [spec, hostNamesOf(spec, namespace)]))
  const all = new Set([...names.values()].flat())
  return new Map(
    services.map((spec) => {
      const addresses = addressesOf(spec.TaskTemplate.ContainerSpec ?? {}, all).filter(({ key }) => keys.test(key))
      const others = services.filter(
        (other) =>
          other !== spec &&
          addresses.some(({ host }) => names.get(other)?.includes(withoutTasks(host))) &&
          shareNetwork(spec, other),
      )
      return [descope(namespace, spec.Name), others.map(({ Name }) => descope(namespace, Name))]
    }),
  )
}
