// Findings about host names. The simulation has resolved each from inside its service: see ../wiring.ts.

import { descope } from "../../compose/index.ts"
import { joined } from "../../core/counted.ts"
import { closestMatch } from "../../core/edit-distance.ts"
import { repositoryOf } from "../../core/image-name.ts"
import { browserVariable, isLoopback, withoutTasks } from "../../core/model/addresses.ts"
import { remedies } from "../../sim/assumptions/remedies.ts"
import { outcomeOf } from "../outcome.ts"
import { networksOf, shareNetwork } from "../stack/calls.ts"
import { isPrivate, type ServiceProfile, sharesNetwork } from "../stack/profile.ts"
import { type Followed, followed, isWritten, pointTo, usedBy } from "./links.ts"
import { edit, fault, faultRule, type Subject, them } from "./rule.ts"

const networkNames = ({ spec }: ServiceProfile): ReadonlyArray<string> =>
  networksOf(spec).map((name) => descope("stack", name))

export const noCommonNetwork = faultRule(
  {
    id: "no-common-network",
    severity: "cannot-work",
    explainsFailedStart: true,
    page: {
      title: "A service is on no network of a service that it calls",
      scenario:
        "A service's name resolves only on its own networks. A service with `networks` is not on `default` unless it lists it.",
      remedy: remedies["no-common-network"],
      example:
        "services: { app: { image: shop/api, environment: { CACHE_HOST: cache }, networks: [front] }, cache: { image: redis:7 } }, networks: { front: {} }",
    },
  },
  function* (subject) {
    const { service, outcomes } = subject
    for (const address of usedBy(subject).filter(({ link }) => !link.resolves)) {
      const { target, key, where, isStore } = address
      if (target === undefined) {
        if (
          isPrivate(service) &&
          address.host.includes(".") &&
          !/^tasks\.|^127/.test(address.host) &&
          (isStore || /HOST$/.test(where))
        )
          yield fault(key, `${them} cannot reach the external host in ${where}`, "it is only on internal networks")
        continue
      }
      const modes = [service, target].flatMap(({ name, source }) =>
        source.networkMode ? `${name} has network_mode: ${source.networkMode}` : [],
      )
      // On one host, a stopped container's name does not resolve either, so only a running target proves the fault.
      const isRunning = outcomes[0] && outcomeOf(outcomes[0], target.name)?.running
      if (modes.length > 0 ? !isRunning : shareNetwork(service.spec, target.spec)) continue
      const [network] = networkNames(target)
      const places = [service, target].map((one) => `${one.name} is on ${joined(networkNames(one), "and")}`)
      const commonVariables = ({ container }: ServiceProfile): number =>
        (container.Env ?? []).filter((pair) => service.container.Env?.includes(pair)).length
      // Services often share one set of variables, so this address may be meant for another service.
      const isShared = address.sharedWith.some(
        (other) => other !== target && shareNetwork(other.spec, target.spec) && commonVariables(other) > 2,
      )
      const isDoubtful = isShared && !service.calls.includes(target.name)
      const isEditable =
        modes.length === 0 && !isDoubtful && network && !service.hasHostNetwork && !target.hasHostNetwork
      const networks = [...(networkNames(service).join() === "default" ? ["default"] : []), network ?? ""]
      const onlyIf = [`${service.name} may reach everything on network ${network}`]
      yield fault(
        key,
        `${them} cannot reach ${target.name}: they share no network`,
        `${where} names it, but ${(modes.length > 0 ? modes : places).join(" and ")}`,
        {
          condition: isDoubtful ? `if it uses ${where}` : undefined,
          proposal: isEditable ? { edits: [edit(service, "networks", networks)], onlyIf } : undefined,
        },
      )
    }
  },
)

export const unknownHost = faultRule(
  {
    id: "unknown-host",
    severity: "cannot-work",
    explainsFailedStart: true,
    page: {
      title: "A host name does not resolve",
      scenario:
        "No service on the caller's networks has that name. A swarm ignores `container_name` and `links`, and a name such as `shop_db` exists only if the stack is deployed as `shop`.",
      remedy: remedies["unknown-host"],
      example: "services: { app: { image: shop/api, environment: { CACHE_HOST: redis } }, cache: { image: redis:7 } }",
    },
  },
  function* (subject) {
    const { service, stackName, as } = subject
    for (const { where, key, target, scheme } of followed(subject))
      if (browserVariable.test(where) && scheme && target)
        yield fault(key, `${where} of ${them} names ${target.name}, which a browser cannot resolve`, undefined, {
          condition: "if browsers use it",
        })
    if (service.hasHostNetwork || service.container.DNSConfig?.Search?.length) return
    for (const address of usedBy(subject)) {
      const { host, key, where, link, target } = address
      const name = withoutTasks(host)
      if (host === "host.docker.internal") {
        const text = `${them} cannot resolve ${host} in ${where}`
        yield fault(key, text, `add extra_hosts: ["${host}:host-gateway"]`, { condition: "except on Docker Desktop" })
      }
      if (link.resolves || target || name.includes(".") || isLoopback(host)) continue
      const { meant, prefix, isGuess } = serviceMeant(address, subject)
      const [shared] = networksOf(service.spec).filter((network) => service.source.externalNetworks.includes(network))
      if ((prefix && prefix === stackName) || (meant === undefined && shared && !stackName)) continue
      const condition =
        prefix && !stackName
          ? `unless the ${as === "compose" ? "project" : "stack"} is named ${isWritten(subject, address) ? prefix : "so"}`
          : shared && !stackName
            ? `unless another stack on network ${shared} has that name`
            : meant === undefined || isGuess
              ? "unless your own DNS knows it"
              : undefined
      const text = `${them} cannot resolve ${isWritten(subject, address) ? `${host} in ${where}` : `the host in ${where}`}`
      const why = meant?.source.composeNames.includes(name)
        ? "a swarm ignores container_name and links"
        : "no service has that name"
      yield fault(key, text, meant ? `${why}: use ${meant.name}` : why, {
        condition,
        proposal: meant && pointTo(subject, address, meant),
      })
    }
  },
)

/** The service that an unknown host name probably stands for. `prefix` is the name of the stack that it assumes. */
function serviceMeant({ host, port }: Followed, { stack, service, as }: Subject) {
  const name = withoutTasks(host)
  const others = stack.filter((one) => one !== service).sort((a, b) => b.name.length - a.name.length)
  const aliased = stack.find(({ source }) => source.composeNames.includes(name))
  if (aliased) return { meant: aliased }
  const [, prefix, rest] = (as === "compose" ? /^(.+?)[_-](.+)[_-]\d+$/ : /^(.+?)_(.+)$/).exec(name) ?? []
  const plain = (text: string): string => text.toLowerCase().replace(/[_-]/g, "")
  const similar = others.find((one) => plain(one.name) === plain(name))
  const scoped = [...others, service].find((one) =>
    `_${rest}`.replace(/-/g, "_").endsWith(`_${one.name.replace(/-/g, "_")}`),
  )
  if (scoped && prefix && !similar) return { meant: scoped, prefix: name.slice(0, name.lastIndexOf(scoped.name) - 1) }
  const misspelt = closestMatch(
    name,
    others.map((one) => one.name),
  )
  const meant =
    similar ??
    others.find((one) => one.name === misspelt) ??
    others.find(
      ({ container }) =>
        repositoryOf(container.Image ?? "")
          .split("/")
          .at(-1) === name,
    )
  if (meant) return { meant }
  return {
    meant: others.find((one) => name.endsWith(one.name) || (port && one.known.clientPort === port)),
    isGuess: true,
  }
}

export const callsLocalhost = faultRule(
  {
    id: "calls-localhost",
    severity: "cannot-work",
    page: {
      title: "A service looks for another one on localhost",
      scenario: "Each container has its own localhost. Other services are not there, even if they publish their ports.",
      remedy: remedies["calls-localhost"],
      example:
        "services: { app: { image: shop/api, environment: { REDIS_HOST: localhost } }, cache: { image: redis:7 } }",
    },
  },
  function* (subject) {
    const { service, stack } = subject
    if (sharesNetwork(service, stack)) return
    // A broker tells its clients where to connect next, so it must not advertise localhost.
    for (const { target, port, key } of usedBy(subject)) {
      const advertised =
        target?.source.addresses.filter((one) => /ADVERTISE/i.test(one.where) && (one.port ?? port) === port) ?? []
      if (target !== service && advertised[0] && advertised.every(({ host }) => isLoopback(host)))
        yield fault(
          key,
          `${them} cannot use ${target?.name}, which sends its clients to localhost`,
          `use its service name in ${advertised[0].where}`,
        )
    }
    const portsOf = ({ spec, known }: ServiceProfile) => [
      known.clientPort,
      ...(spec.EndpointSpec?.Ports ?? []).flatMap(({ PublishedPort, TargetPort }) => [PublishedPort, TargetPort]),
    ]
    for (const address of usedBy(subject).filter(({ host, key }) => isLoopback(host) && key !== "healthcheck")) {
      const { port, where, key, scheme = "", isStore } = address
      if (port !== undefined && portsOf(service).includes(port)) continue
      const isNamed = ({ container, known }: ServiceProfile): boolean =>
        new RegExp(
          repositoryOf(container.Image ?? "")
            .replace(/.*\W/, "")
            .slice(0, 5),
          "i",
        ).test(`${where} ${scheme}`) ||
        (/DB|DATABASE/i.test(where) && !scheme && known.state === "own" && known.role !== "cache")
      const target = stack.find(
        (one) =>
          one !== service &&
          (port === undefined ? isStore && one.known.clientPort && isNamed(one) : portsOf(one).includes(port)),
      )
      // A web address on localhost is often meant for the user's browser.
      const isCertain = isStore || key === "volumes" || key === "configs"
      if (target === undefined || !(isCertain || service.calls.includes(target.name))) continue
      yield fault(
        key,
        `${them} cannot reach ${target.name} on ${address.host}, which is the container itself`,
        `use the host name ${target.name} in ${where}`,
        {
          condition: isCertain ? undefined : `unless ${where} is for browsers`,
          proposal: isCertain ? pointTo(subject, address, target) : undefined,
        },
      )
    }
  },
)
