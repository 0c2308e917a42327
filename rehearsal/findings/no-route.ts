import type { ServiceProfile } from "../stack/profile.ts"
import { hasSettingsFile, isTraefik, providersOf } from "../stack/traefik.ts"
import { namesOf, type Rule } from "./rule.ts"

export const noRoute: Rule<string> = {
  id: "no-route",
  page: {
    title: "Traefik has no way to a service",
    scenario:
      "In a swarm Traefik does not detect a container's port, and it reaches only tasks with which it shares a network. It reads `deploy.labels` only with `providers.swarm`, or in version 2 with `providers.docker.swarmMode`.",
    remedy:
      "Add the label `traefik.http.services.NAME.loadbalancer.server.port`, and put the service on a network of the proxy.",
    example: `
services:
  app:
    image: nginx:1.27
    deploy: { labels: ["traefik.http.routers.app.rule=Host(\`app.example.com\`)"] }`,
    atHome: ["docker service logs PROXY   # port is missing"],
  },
  find({ service, stack }) {
    const { Labels = {}, EndpointSpec } = service.spec
    const has = (label: RegExp): boolean => Object.keys(Labels).some((key) => label.test(key))
    if (!has(/^traefik\.(http|tcp)\.routers\./i) || Labels["traefik.enable"] === "false") return undefined
    const proxies = stack.filter(({ container }) => isTraefik(container))
    const [blind] = proxies.map(blindnessOf)
    if (blind !== undefined && proxies.every(blindnessOf))
      return { level: "problem", key: "deploy.labels", facts: blind }
    if (!has(/^traefik\..*\.server\.(port|url)$/i) && !EndpointSpec?.Ports?.length)
      return { level: "problem", key: "deploy.labels", facts: "no label names the port (loadbalancer.server.port)" }
    const isApart = proxies.length > 0 && !proxies.flatMap(networksOf).some((one) => networksOf(service).includes(one))
    return isApart ? { level: "problem", key: "networks", facts: "they share no network" } : undefined
  },
  groupBy: (why) => why,
  words: ({ facts }, group) => ({ text: `Traefik cannot reach ${namesOf(group)}: ${facts}` }),
}

/** Why a Traefik sees no service at all. */
function blindnessOf({ container }: ServiceProfile): string | undefined {
  if (hasSettingsFile(container)) return undefined
  const { services, containers } = providersOf(container)
  return containers && !services ? "it reads the labels of containers, and no option tells it of the swarm" : undefined
}

const networksOf = ({ spec }: ServiceProfile): ReadonlyArray<string> =>
  (spec.TaskTemplate.Networks ?? []).flatMap(({ Target }) => Target ?? [])
