import { commandOf } from "../stack/known-images.ts"
import type { ServiceProfile } from "../stack/profile.ts"
import { hasOwnSettings } from "../stack/storage.ts"
import { isTraefik } from "../stack/traefik.ts"
import { madeUpPorts } from "../stack/variables.ts"
import { listed } from "../words.ts"
import type { Rule } from "./rule.ts"

export const wrongPort: Rule<{ readonly who: string; readonly port: number; readonly why: string }> = {
  id: "wrong-port",
  page: {
    title: "Requests go to a port where nobody listens",
    scenario:
      "A label of Traefik or Caddy, a published port or a health check names a port that the container does not listen on. Where it listens is taken from its health check, its `PORT` variable, and the defaults of an image that has no settings of yours.",
    remedy: "Name the container's own port, not the published one.",
    example: `
services:
  app:
    image: nginx:1.27
    ports: ["8080:8080"]`,
    atHome: ["curl http://127.0.0.1:8080/"],
  },
  find({ service }) {
    const { container, spec, known } = service
    const told = [commandOf(container), ...(container.Env ?? [])].join(" ")
    const isUntold = (port: number): boolean => port < madeUpPorts && !new RegExp(`\\b${port}\\b`).test(told)
    const found = (key: string, who: string, port: number, why: string) => ({
      level: "problem" as const,
      key,
      facts: { who, port, why },
    })
    const ports = spec.EndpointSpec?.Ports ?? []
    const targets = ports.flatMap(({ TargetPort }) => TargetPort ?? [])
    const [routed, checked] = [routedPorts(service), checkedPort(service)]
    const usual = hasOwnSettings(container) || /\bsh\b|\.sh\b|PORT=(\s|$)/.test(told) ? undefined : service.imagePorts
    const listens = `its image listens on ${listed((usual ?? []).map(String), "and")}`
    for (const port of routed.filter((one) => isUntold(one) && one !== checked && !service.imagePorts?.includes(one))) {
      const target = ports.find(({ PublishedPort }) => PublishedPort === port)?.TargetPort
      const own = routed.length > 1 ? undefined : (checked ?? /(?:^| )PORT=(\d+)/.exec(told)?.[1])
      const why = usual
        ? listens
        : target
          ? `that is the published port; the container's is ${target}`
          : own && `it listens on ${own}`
      if (why && !targets.includes(port)) return found("deploy.labels", "the proxy asks", port, why)
    }
    // What an image of somebody's own exposes is often left over from its base.
    if (usual === undefined || known.ports === undefined) return undefined
    const isClosed = (port: number): boolean => isUntold(port) && !usual.includes(port)
    if (checked !== undefined && isClosed(checked))
      return found("healthcheck", "the health check asks", checked, listens)
    return targets[0] !== undefined && targets.every(isClosed)
      ? found("ports", "clients ask", targets[0], listens)
      : undefined
  },
  words: ({ service, facts: { who, port, why } }) => ({
    text: `${who} ${service} at port ${port}, where nobody listens`,
    detail: why,
  }),
}

function routedPorts({ spec, container }: ServiceProfile): ReadonlyArray<number> {
  const labels = Object.entries(spec.Labels ?? {})
  // Traefik wants a port even for routes that it answers itself.
  if (isTraefik(container) || labels.some(([, value]) => value.endsWith("@internal"))) return []
  const named = /^traefik\.(?:.*\.loadbalancer\.server\.)?port=(\d+)$|^caddy.*=.*\{\{\s*upstreams(?: https?)? (\d+)/i
  return labels.flatMap(([key, value]) => {
    const [, traefik, caddy] = named.exec(`${key}=${value}`) ?? []
    return Number(traefik ?? caddy) || []
  })
}

/** Where its health check asks it, unless that is likely a port for management alone. */
function checkedPort({ container }: ServiceProfile): number | undefined {
  const [url, port = "80"] =
    /(?:http:\/\/|(?:curl|wget) (?:\S+ )*?)(?:localhost|127\.0\.0\.1)(?::(\d+))?(?:\/\S*|["'\s]|$)/.exec(
      container.Healthcheck?.Test?.join(" ") ?? "",
    ) ?? []
  return url === undefined || /actuator|metrics|ready|live/.test(url) || Number(port) >= madeUpPorts
    ? undefined
    : Number(port)
}
