import type { ServiceProfile } from "../stack/profile.ts"
import type { Rule } from "./rule.ts"

export const noRoute: Rule<string> = {
  id: "no-route",
  page: {
    title: "Traefik has no way to a service",
    scenario:
      "In a swarm Traefik does not detect a container's port, and it reaches only tasks with which it shares a network.",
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
    if (!has(/^traefik\..*\.server\.(port|url)$/i) && !EndpointSpec?.Ports?.length)
      return { level: "problem", key: "deploy.labels", facts: "no label names its port (loadbalancer.server.port)" }
    const proxies = stack.filter(({ container }) => /(^|\/)traefik(:|$)/.test(container.Image ?? ""))
    const isApart = proxies.length > 0 && !proxies.flatMap(networksOf).some((one) => networksOf(service).includes(one))
    return isApart ? { level: "problem", key: "networks", facts: "they share no network" } : undefined
  },
  words: ({ service, facts }) => ({ text: `Traefik cannot reach ${service}: ${facts}` }),
}

const networksOf = ({ spec }: ServiceProfile): ReadonlyArray<string> =>
  (spec.TaskTemplate.Networks ?? []).flatMap(({ Target }) => Target ?? [])
