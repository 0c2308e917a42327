import { descope } from "../../compose/index.ts"
import { joined } from "../../core/counted.ts"
import { networksOf } from "../stack/calls.ts"
import { isPrivate, type ServiceProfile } from "../stack/profile.ts"
import {
  hasRouter,
  hasSettingsFile,
  isTraefik,
  labelsOf,
  optionsOf,
  providersOf,
  routedBy,
  routeLabel,
} from "../stack/traefik.ts"
import { linksOf } from "./links.ts"
import { edit, namesOf, type Rule, type Subject, type Symptom } from "./rule.ts"

type Found = Symptom<string> | undefined

export const noRoute: Rule<string> = {
  id: "no-route",
  severity: "cannot-work",
  page: {
    title: "Requests have no route to a service",
    scenario:
      "Traefik needs a network in common with the service, and the name of that network if there are several. In a swarm it also needs the port, and `providers.swarm`. On one host, Docker publishes no ports of a container that is only on internal networks.",
    remedy: "Add the missing label, option or network.",
    example:
      "services: { app: { image: nginx:1.27, deploy: { labels: ['traefik.http.routers.app.rule=Host(`app.example.com`)'] } } }",
  },
  find(subject) {
    const { service, stack, as } = subject
    const { Labels = {}, EndpointSpec } = service.spec
    if (as === "compose" && isPrivate(service) && EndpointSpec?.Ports?.length)
      return {
        level: "problem",
        key: "ports",
        facts: "Docker publishes no ports of a container that is only on internal networks",
      }
    // misplaced-labels reports route labels that are in the wrong place.
    const placed = Object.keys(as === "compose" ? (service.container.Labels ?? {}) : Labels)
    if (!hasRouter(service) || !placed.some((name) => routeLabel.test(name))) return undefined
    const proxies = stack.filter(({ container }) => isTraefik(container))
    const key = as === "compose" ? "labels" : "deploy.labels"
    const why = labelError(subject, proxies)
    return why ? { level: "problem", key, facts: why } : networkError(subject, proxies, key)
  },
  words: ({ facts, path }, group) => ({
    text: `${path.at(-1) === "ports" ? "clients" : "Traefik"} cannot reach ${namesOf(group)}: ${facts}`,
  }),
}

function labelError({ service, stack, as }: Subject, proxies: ReadonlyArray<ServiceProfile>): string | undefined {
  const labels = labelsOf(service)
  /** Whether the stack has proxies, and the options of each are fully known and pass `test`. */
  const all = (test: (options: ReadonlyArray<string>, proxy: ServiceProfile) => boolean): boolean =>
    proxies.length > 0 &&
    proxies.every(
      (one) => !hasSettingsFile(one.container) && !one.source.hasUnknownEnv && test(optionsOf(one.container), one),
    )
  if (
    as !== "compose" &&
    all((_, { container }) => providersOf(container).containers && !providersOf(container).services)
  )
    return "it reads the labels of containers, and no option enables its swarm provider"
  const has = (label: RegExp): boolean => [...labels.keys()].some((name) => label.test(name))
  const isVersion1 = !has(/\.routers\./)
  if (as !== "compose" && isVersion1 && !has(/^traefik\.([^.]+\.)?port$/))
    return "no label names the port (traefik.port)"
  if (as !== "compose" && !isVersion1 && !has(/\.server\.(port|url)$/) && !service.spec.EndpointSpec?.Ports?.length)
    return "no label names the port (loadbalancer.server.port)"
  if (!labels.has("traefik.enable") && all((options) => options.some((one) => one.endsWith(".exposedbydefault=false"))))
    return "exposedByDefault is off, and the label traefik.enable=true is missing"
  for (const [name, value] of labels) {
    const [, router, setting] =
      /^traefik\.\w+\.routers\.([^.]+)\.(entrypoints|tls\.certresolver|rule)$/.exec(name) ?? []
    if (setting === "rule" && stack.some((other) => hasRouter(other) && (labelsOf(other).get(name) ?? value) !== value))
      return `two services define the router ${router} differently, so it drops both`
    if (setting === undefined || setting === "rule" || /^(traefik|unset-.*|)$/.test(value)) continue
    const section = setting === "entrypoints" ? "entrypoints." : "certificatesresolvers."
    const defines = (options: ReadonlyArray<string>, prefix: string): boolean =>
      options.some((one) => one.startsWith(prefix.replaceAll("_", ".")))
    const wanted = value
      .toLowerCase()
      .split(",")
      .map((one) => `${section}${one.trim()}.`)
    if (all((options) => defines(options, "entrypoints.") && !wanted.some((prefix) => defines(options, prefix))))
      return `it has no ${setting === "entrypoints" ? "entry point" : "certificate resolver"} named ${value}`
  }
  return undefined
}

function networkError(subject: Subject, proxies: ReadonlyArray<ServiceProfile>, key: string): Found {
  const { service, stack, file, as } = subject
  if (isTraefik(service.container) || [service, ...proxies].some((one) => one.hasHostNetwork || one.source.networkMode))
    return undefined
  const own = networksOf(service.spec)
  const isScoped = (network: string): boolean => descope(file.specs.namespace, network) !== network
  const links = proxies.flatMap(
    (proxy) => linksOf(subject, proxy)?.routes[routedBy(proxy, stack).indexOf(service)] ?? [],
  )
  const reachable = own.filter((network) =>
    proxies.length > 0 ? proxies.some(({ spec }) => networksOf(spec).includes(network)) : !isScoped(network),
  )
  if (reachable.length === 0 && !links.some(({ resolves }) => resolves)) {
    const condition = proxies.length > 0 ? undefined : "unless you attach Traefik to a network of this file"
    return { level: "problem", key: "networks", facts: "they share no network", condition }
  }
  if (own.length === reachable.length) return undefined
  const option = proxies.flatMap(({ container }) =>
    optionsOf(container).flatMap((one) => /^(?:providers\.\w+|docker)\.network=(.*)/.exec(one)?.[1] ?? []),
  )
  const named =
    labelsOf(service).get("traefik.swarm.network") ?? labelsOf(service).get("traefik.docker.network") ?? option[0]
  // A network that the file defines gets the stack's name as a prefix. That name is unknown, so any prefix matches.
  const isNamed = (network: string, name: string): boolean =>
    isScoped(network)
      ? name.endsWith(`_${descope(file.specs.namespace, network)}`.toLowerCase())
      : name === network.toLowerCase()
  if (
    named === "" ||
    (named && reachable.some((network) => network.includes("unset-") || isNamed(network, named.toLowerCase())))
  )
    return undefined
  const [first = ""] = reachable
  const lacksPrefix = reachable.some((network) => descope(file.specs.namespace, network) === named)
  const isConfigured = proxies.length === 0 || proxies.some(({ container }) => hasSettingsFile(container))
  const names = joined(
    own.map((network) => descope(file.specs.namespace, network)),
    "and",
  )
  const facts = named
    ? `it is told to use the network ${named}, ${lacksPrefix ? "whose real name starts with that of the stack or project" : "which they do not share"}`
    : `it has to guess which of the networks ${names} to use, because no traefik.docker.network label names one`
  const condition = named
    ? lacksPrefix && as === "compose"
      ? "unless its version adds that prefix"
      : undefined
    : isConfigured
      ? "unless its own settings name the network"
      : undefined
  const label = edit(service, key, [`traefik.docker.network=${first}`])
  return {
    level: "problem",
    key,
    facts,
    condition,
    proposal: named || condition || isScoped(first) ? undefined : { edits: [label] },
  }
}
