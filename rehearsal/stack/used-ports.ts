// The ports of its own container that a service's file expects to be open.
import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { checkOf } from "./known-images.ts"
import type { ServiceProfile } from "./profile.ts"
import { isTraefik, labelsOf } from "./traefik.ts"
import { madeUpPorts } from "./variables.ts"

/** The port of its health check, unless that is probably a separate one for management. */
function checkedPort(container: ContainerSpec): number | undefined {
  const local = /(?:http:\/\/|(?:curl|wget) (?:\S+ )*?)(?:localhost|127\.0\.0\.1)(?::(\d+))?(?:\/\S*|["'\s]|$)/
  const [url, port = "80"] = local.exec(checkOf(container)) ?? []
  return url === undefined || /actuator|metrics|ready|live/.test(url) || Number(port) >= madeUpPorts
    ? undefined
    : Number(port)
}

/** A port of a service's own container, and what connects to it. */
export interface UsedPort {
  readonly port: number
  readonly by: "proxy" | "health check" | "published port"
}

export function usedPortsOf(service: ServiceProfile): ReadonlyArray<UsedPort> {
  const { spec, container } = service
  const labels = [...labelsOf(service)].map((pair) => pair.join("="))
  // Traefik wants a port even for routes that it serves itself.
  const isInternal = isTraefik(container) || labels.some((label) => label.endsWith("@internal"))
  const named = /^traefik\.(?:.*\.loadbalancer\.server\.)?port=(\d+)$|^caddy.*=.*\{\{\s*upstreams(?: https?)? (\d+)/i
  const used = (by: UsedPort["by"], ports: ReadonlyArray<string | number | undefined>) =>
    [...new Set(ports.map(Number))].flatMap((port) => (port > 0 ? { port, by } : []))
  return [
    ...used("proxy", isInternal ? [] : labels.flatMap((label) => named.exec(label)?.slice(1) ?? [])),
    ...used("health check", [checkedPort(container)]),
    ...used(
      "published port",
      (spec.EndpointSpec?.Ports ?? []).map(({ TargetPort }) => TargetPort),
    ),
  ]
}
