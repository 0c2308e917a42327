// A service's addresses, together with what the simulation found at them.
import { type Address, withoutTasks } from "../../core/model/addresses.ts"
import { variableOf } from "../../core/model/container-texts.ts"
import { hostNamesOf } from "../stack/calls.ts"
import type { ServiceProfile } from "../stack/profile.ts"
import type { Link, Links } from "../wiring.ts"
import { type Draft, replacement, type Subject } from "./rule.ts"

export interface Followed extends Address {
  readonly link: Link
  /** The service of the stack that the address resolves to, or else the one with that host name. */
  readonly target: ServiceProfile | undefined
  /** The other services that have the address's variable with the same value. */
  readonly sharedWith: ReadonlyArray<ServiceProfile>
}

/** A service's links, in the order of `hostsOf`. Undefined if it had no running container. */
export const linksOf = ({ outcomes: [started] }: Subject, { name }: ServiceProfile): Links[string] | undefined =>
  started?.links && Object.hasOwn(started.links, name) ? started.links[name] : undefined

export function followed(subject: Subject): ReadonlyArray<Followed> {
  const { service, stack, file, as } = subject
  const links = linksOf(subject, service)
  const namesOf = ({ spec, source }: ServiceProfile) => [
    ...hostNamesOf(spec, file.specs.namespace),
    ...(as === "compose" ? source.composeNames : []),
  ]
  const extraHosts = (service.container.Hosts ?? []).flatMap((line) => line.split(/\s+/))
  return service.source.addresses.flatMap((address, i) => {
    const link = links?.addresses[i]
    if (link === undefined || extraHosts.includes(address.host)) return []
    const target =
      stack.find(({ name }) => link.services.includes(name)) ??
      stack.find((one) => namesOf(one).includes(withoutTasks(address.host)))
    const value = variableOf(service.container, address.where)
    const sharedWith = stack.filter(
      (one) => one !== service && value && variableOf(one.container, address.where) === value,
    )
    return { ...address, link, target, sharedWith }
  })
}

/**
 * The addresses that a service really connects to. This leaves out those in the environment of a database, and those in
 * variables that a well-known server shares with another service, because neither reads them.
 */
export function usedBy(subject: Subject): ReadonlyArray<Followed> {
  const { clientPort, state } = subject.service.known
  const isUnread = ({ key, sharedWith }: Followed): boolean =>
    key.startsWith("environment") &&
    ((clientPort !== undefined && state === "own") || (state !== undefined && sharedWith.length > 0))
  return followed(subject).filter((address) => address.isSure && !isUnread(address))
}

/**
 * Whether a report may show an address's host. A host from a variable must appear in the stack's files, because
 * environment files can hold secrets.
 */
export const isWritten = ({ file }: Subject, { host, key }: Address): boolean =>
  !key.startsWith("environment") || file.files.some(({ text }) => text.includes(host))

/** Proposes to replace an address's host by the name of `target`. */
export function pointTo(subject: Subject, address: Address, target: ServiceProfile): Draft | undefined {
  const { key, host } = address
  if (!isWritten(subject, address) || key === "volumes" || key === "configs") return undefined
  const edits = [replacement(subject.service, key, host, host.replace(withoutTasks(host), target.name))]
  return { edits, onlyIf: [`${target.name} is the service that it means`] }
}
