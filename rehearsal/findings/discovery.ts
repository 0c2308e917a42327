// Findings about names that resolve, but to several services or too late.

import { joined } from "../../core/counted.ts"
import { networksOf } from "../stack/calls.ts"
import type { ServiceProfile } from "../stack/profile.ts"
import { isClusterMember } from "../stack/roles.ts"
import { type Followed, followed, usedBy } from "./links.ts"
import { fault, faultRule, replacement, them } from "./rule.ts"

export const ambiguousHost = faultRule(
  {
    id: "ambiguous-host",
    severity: "cannot-work",
    page: {
      title: "A host name can resolve to several services",
      scenario:
        "A service has its short name on all its networks. If two stacks put a `db` on one shared network, connections go to either.",
      remedy: "Keep the service off the shared network, and call it by a unique name or alias.",
      example:
        "services: { app: { image: shop/api, environment: { CACHE_HOST: redis }, networks: [web] }, redis: { image: redis:7, networks: [web] } }, networks: { web: { external: true } }",
    },
  },
  function* (subject) {
    const { service, stack, stackName } = subject
    for (const { host, key, where, link, target } of usedBy(subject)) {
      // Services with the same image and alias are meant to share the load, so only different images are ambiguous.
      const images = new Set(
        link.services.map(
          (name) => stack.find((one) => one.name === name)?.container.Image?.replace(/:[^/]*$/, "") ?? name,
        ),
      )
      const [shared] = networksOf(service.spec).filter((network) => service.source.externalNetworks.includes(network))
      if (images.size > 1)
        yield fault(
          key,
          `the host name in ${where} of ${them} is ambiguous`,
          `it resolves to ${joined(link.services, "and")}`,
        )
      else if (shared && target && target !== service && link.resolves && !stackName && commonName.test(host)) {
        const text = `the host name ${host} is ambiguous for ${them}`
        const condition = `if another stack has a service ${host} on the shared network ${shared}`
        const severity = networksOf(target.spec).includes(shared) ? "cannot-work" : "short-outage"
        yield fault(key, text, "connections then go to either: call it by a unique alias", { condition, severity })
      }
    }
  },
)

const commonName =
  /^(db|database|postgres(ql)?|mysql|mariadb|mongo(db)?|redis|cache|rabbitmq|api|app|web|backend|php(-fpm)?|server)$/

export const waitsForName = faultRule(
  {
    id: "waits-for-name",
    severity: "cannot-work",
    on: "swarm",
    explainsFailedStart: true,
    page: {
      title: "A service needs its own name, or a peer's, to become healthy",
      scenario:
        "A swarm routes a service's name to a task only once that is healthy. A health check that uses the name never passes. Nor do those of cluster members that wait for each other.",
      remedy: "Check 127.0.0.1. For cluster members, use a check that passes without peers, or none.",
      example: "services: { app: { image: shop/api, healthcheck: { test: 'curl -f http://app:8000/health' } } }",
    },
  },
  function* (subject) {
    const { service, stack } = subject
    const needs = (one: ServiceProfile): ReadonlyArray<Followed> => {
      const [probe] = one.container.Healthcheck?.Test ?? []
      if (!one.hasHealthcheck || probe === "NONE") return []
      const isMember = one.known.state === "replicated" || isClusterMember(one.name, one.container)
      return followed({ ...subject, service: one }).filter(
        ({ key, link, target }) =>
          !link.isOwnName && (key === "healthcheck" || (isMember && target?.container.Image === one.container.Image)),
      )
    }
    const advertised = followed(subject).find(
      ({ where, link, target }) => target === service && !link.isOwnName && /ADVERTISE|BIND|LISTEN/i.test(where),
    )
    if (advertised && service.hasHealthcheck) {
      const text = `${them} cannot resolve its own name in ${advertised.where} until it is healthy`
      const condition = "which keeps it from starting if the program looks that name up"
      yield fault(advertised.key, text, `set hostname: ${advertised.host}`, { condition })
    }
    const own = needs(service)
    // Iterating over a Set visits entries added meanwhile, so the loop collects indirect dependencies too.
    const awaited = new Set(own.flatMap(({ target }) => target ?? []))
    for (const one of awaited) for (const { target } of needs(one)) if (target) awaited.add(target)
    const first = own.find(({ target }) => target === service) ?? own.find(({ target }) => target)
    if (first === undefined || !awaited.has(service)) return
    const isAlone = awaited.size === 1 && service.replicas === 1
    const isSure = first.key === "healthcheck" || service.known.needsPeers
    const peers = stack.filter((one) => awaited.has(one)).map(({ name }) => name)
    const text = `${them} cannot become healthy: a name does not resolve to a task until that is healthy`
    const detail =
      isAlone || (first.key === "healthcheck" && first.target === service)
        ? `${first.where} uses the service's own name`
        : `${joined(peers, "and")} wait for each other`
    const edits = [replacement(service, "healthcheck", first.host, "127.0.0.1")]
    yield fault("healthcheck", text, detail, {
      condition: isSure ? undefined : "unless the health check passes without the other members",
      proposal: first.key === "healthcheck" && first.target === service ? { edits } : undefined,
    })
  },
)
