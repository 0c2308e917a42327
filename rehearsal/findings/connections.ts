// Findings about how connections between services behave over time.

import { commandOf } from "../../core/model/container-texts.ts"
import { remedies } from "../../sim/assumptions/remedies.ts"
import { settingsOf } from "../stack/known-images.ts"
import type { ServiceProfile } from "../stack/profile.ts"
import { labelsOf } from "../stack/traefik.ts"
import { fault, faultRule, them } from "./rule.ts"
import { sidesOf } from "./sides.ts"

/** Whether `depends_on` holds a service back until a server is ready, directly or through other services. */
function startsAfter(service: ServiceProfile, server: string, stack: ReadonlyArray<ServiceProfile>): boolean {
  const earlier = new Set([service])
  for (const { source } of earlier) {
    for (const other of stack.filter(({ name }) => source.waitsFor.has(name))) {
      const condition = source.waitsFor.get(other.name)
      if (condition === "service_healthy" && other.name === server) return true
      // A job that uses the server cannot succeed before the server is ready.
      if (condition === "service_completed_successfully" && other.calls.includes(server)) return true
      earlier.add(other)
    }
  }
  return false
}

export const startsTooEarly = faultRule(
  {
    id: "starts-too-early",
    severity: "stays-down",
    page: {
      title: "A service can start before its database is ready",
      scenario:
        "`depends_on` waits for readiness only with `condition: service_healthy`, and only in `compose up`: not after a reboot, and not in Docker Swarm.",
      remedy: "Add the condition and a restart policy, or let the program retry.",
      example: "services: { app: { image: shop/api, depends_on: [db] }, db: { image: mongo:7, restart: always } }",
    },
  },
  function* ({ service, stack, as }) {
    const { calls, source, restarts, known, container, mode } = service
    if (source.isTriggered || known.ports || known.state || /wait|until|dockerize/.test(commandOf(container))) return
    for (const { name, known: other, hasHealthcheck } of stack.filter((one) => calls.includes(one.name))) {
      const condition = "which is harmless only if failed connections are retried"
      const isAwaited = source.waitsFor.get(name) === "service_healthy"
      if (isAwaited && as === "compose" && restarts === "any")
        yield fault(
          "depends_on",
          `after a reboot, ${them} may start before ${name} is healthy`,
          "only compose up follows depends_on",
          { condition, severity: "short-outage" },
        )
      else if (
        !startsAfter(service, name, stack) &&
        other.clientPort &&
        other.role !== "cache" &&
        (as === "compose" || (mode === "job" && restarts === "none"))
      ) {
        const detail =
          as === "compose"
            ? `${hasHealthcheck ? `depend on ${name}` : `give ${name} a health check, and depend on it`} with condition: service_healthy`
            : "a swarm starts all services at once"
        yield fault("depends_on", `${them} may start before ${name} accepts connections`, detail, {
          condition,
          ...(restarts !== "none" && { severity: "short-outage" }),
        })
      }
    }
  },
)

export const resolvesOnce = faultRule(
  {
    id: "resolves-once",
    severity: "stays-down",
    page: {
      title: "nginx keeps a service's old address",
      scenario:
        "It resolves a name at startup, or with a `resolver` every 10 minutes, and keeps the old address of a container that is recreated. On Docker Swarm it exits if the service has no running task yet.",
      remedy: remedies["resolves-once"],
      example:
        "services: { app: { image: nginx:1.27, restart: always, configs: [site] }, api: { image: shop/api } }, configs: { site: { content: 'proxy_pass http://api:8000;' } }",
    },
  },
  function* ({ service: { known, source }, stack, as }) {
    if (!known.resolvesOnce) return
    const config = source.files.map(({ text }) => text.replace(/(^|\s)#.*/g, "")).join("\n")
    const resolver = /(?:^|[\s;{])resolver\s[^;]*/.exec(config)?.[0]
    const [, valid] = /\bvalid=([1-9]\w*)/.exec(resolver ?? "") ?? []
    const inFiles = source.addresses.filter(({ where }) => source.files.some(({ path }) => path === where))

    for (const { name: host, spec } of stack) {
      const isResolved = resolver !== undefined && namesResolvedLater(config).includes(host)
      const key = inFiles.find((address) => address.host === host)?.key ?? (isResolved ? "image" : undefined)
      if (key === undefined) continue
      const hasVip = as !== "compose" && spec.EndpointSpec?.Mode !== "dnsrr"
      const condition = `if ${host} gets a new one when it is recreated`
      const keeps = `${them} will keep sending to the old address of ${host}`
      const once = "nginx resolves names only at startup, unless it has a resolver and the address is in a variable"
      if (hasVip && !isResolved && !sidesOf(as).resolvesIdleServices)
        yield fault(key, `on Docker Swarm, ${them} cannot start while ${host} has no running task`, once, {
          level: "note",
        })
      else if (hasVip) continue
      else if (!isResolved) yield fault(key, keeps, once, { condition })
      else if (valid === undefined)
        yield fault(key, `${keeps} for up to 10 minutes`, "without valid=, nginx keeps Docker's answer for that long", {
          condition,
          severity: "short-outage",
        })
      else
        yield fault(key, `${keeps} for up to ${valid}`, "nginx keeps an answer for the time in valid=", {
          condition,
          level: "note",
        })
    }
  },
)

/** The host names that an nginx configuration puts into variables, or into a `server` with `resolve`. */
const namesResolvedLater = (config: string): ReadonlyArray<string> =>
  Array.from(
    config.matchAll(/\bset\s+\$\w+\s+["']?(?:\w+:\/\/)?([\w.-]+)|\bserver\s+([\w.-]+)[^;{]*\sresolve\b/g),
    ([, inVariable, inServer]) => inVariable ?? inServer ?? "",
  )

export const idleConnections = faultRule(
  {
    id: "idle-connections",
    severity: "short-outage",
    on: "swarm",
    page: {
      title: "Docker Swarm drops idle database connections",
      scenario:
        "A virtual IP forgets a connection that was idle for 15 minutes, and notifies neither end. The next query on it fails.",
      remedy: "`endpoint_mode: dnsrr` for the database, or TCP keepalives.",
      example: "services: { app: { image: mongo:7 }, api: { image: shop/api, environment: { DB_HOST: app } } }",
    },
  },
  function* ({ service, stack, as }) {
    const { name, known, spec } = service
    if (
      sidesOf(as).balancesWithNftables ||
      !known.clientPort ||
      known.state !== "own" ||
      known.role === "cache" ||
      spec.EndpointSpec?.Mode === "dnsrr"
    )
      return
    const keepsAlive = [service, ...stack].filter(({ container }) =>
      /keep_?alive/i.test(`${settingsOf(container)} ${Object.keys(container.Sysctls ?? {})}`),
    )
    const callers = stack.filter(
      (one) =>
        one.source.addresses.some(({ host, isSure }) => isSure && host === name) &&
        one !== service &&
        !keepsAlive.includes(one),
    )
    if (callers.length > 0 && !keepsAlive.includes(service))
      yield fault(
        "deploy.endpoint_mode",
        `Docker Swarm drops connections to ${them} that are idle for 15 minutes`,
        "use endpoint_mode: dnsrr, or TCP keepalives",
        { condition: "if a connection pool keeps them that long" },
      )
  },
)

export const hidesClientAddress = faultRule(
  {
    id: "hides-client-address",
    severity: "cannot-work",
    on: "swarm",
    advice: () => "Docker Swarm's routing mesh hides client IP addresses",
    page: {
      title: "Docker Swarm hides the addresses of clients",
      scenario:
        "Connections through the routing mesh come from the ingress network. Logs, allow lists and rate limits see that address.",
      remedy: "Publish the proxy's ports with `mode: host`.",
      example: "services: { app: { image: traefik:v3.1, ports: ['80:80'] } }",
    },
  },
  function* ({ service: { known, spec, source }, stack, as }) {
    const isMeshed = spec.EndpointSpec?.Ports?.some(
      ({ PublishMode, PublishedPort }) => PublishMode !== "host" && (PublishedPort === 80 || PublishedPort === 443),
    )
    if (
      sidesOf(as).keepsSourceAddress ||
      !isMeshed ||
      !(known.role === "proxy" || (known.resolvesOnce && source.files.length > 0))
    )
      return
    const settings = [
      ...stack.flatMap((one) => [...labelsOf(one).keys()]),
      ...source.files.map(({ text }) => text),
    ].join("\n")
    const isNeeded = /ip(allow|white)list|ratelimit|limit_req|^\s*(allow|deny) \d/m.test(settings)
    const text = `on Docker Swarm, ${them} cannot see the IP addresses of clients, which rate limits and allow lists need`
    yield fault("ports", text, "publish the ports with mode: host", {
      level: "note",
      ...(!isNeeded && { severity: "hardening" }),
    })
  },
)
