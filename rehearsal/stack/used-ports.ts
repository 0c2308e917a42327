// Finds the container ports that a service's labels, health check and published ports expect to be open.

import { checkOf, variableOf } from "../../core/model/container-texts.ts"
import { madeUpPorts } from "../../sim/assumptions/variables.ts"
import { programsIn } from "./known-images.ts"
import type { ServiceProfile } from "./profile.ts"
import { isTraefik, labelsOf } from "./traefik.ts"

/** The port of a service's health check, unless that is probably a separate one for management. */
function checkedPort({ container, known }: ServiceProfile): number | undefined {
  const check = checkOf(container)
  const local = /(?:http:\/\/|(?:curl|wget) (?:\S+ )*?)(?:localhost|127\.0\.0\.1)(?::(\d+))?(?:\/\S*|["'\s]|$)/
  const [url, port = "80"] = local.exec(check) ?? []
  if (url !== undefined) return /actuator|metrics|ready|live/.test(url) ? undefined : Number(port)
  // A database's own client uses the default port, also for its Unix socket. Its options or variables may say otherwise.
  const isClient = /^(pg_isready|redis-cli|valkey-cli|mongosh)$/.test(programsIn(check)[0] ?? "")
  const isRedirected = / (-[hsu]|--host)[ =]?(?!localhost|127| )|:\/\/|:\d|\sport=| (-p|--port)[ =]?\D{2}/.test(check)
  if (!isClient || isRedirected) return undefined
  const given = / (?:-p|--port)[ =]?(\d+)/.exec(check)?.[1] ?? variableOf(container, "PGPORT")
  return given === undefined ? known.clientPort : Number(given)
}

/** A port of a service's own container, and what connects to it. */
export interface UsedPort {
  readonly port: number
  readonly by: "proxy" | "health check" | "published port"
}

export function usedPortsOf(service: ServiceProfile): ReadonlyArray<UsedPort> {
  const { spec, container } = service
  const labels = [...labelsOf(service)].map((pair) => pair.join("="))
  // Traefik requires a port label even for routes that it serves itself, so that port need not be open.
  const isInternal = isTraefik(container) || labels.some((label) => label.endsWith("@internal"))
  const named = /^traefik\.(?:.*\.loadbalancer\.server\.)?port=(\d+)$|^caddy.*=.*\{\{\s*upstreams(?: https?)? (\d+)/i
  const used = (by: UsedPort["by"], ports: ReadonlyArray<string | number | undefined>) =>
    [...new Set(ports.map(Number))].flatMap((port) => (port > 0 && port < madeUpPorts ? { port, by } : []))
  return [
    ...used("proxy", isInternal ? [] : labels.flatMap((label) => named.exec(label)?.slice(1) ?? [])),
    ...used("health check", [checkedPort(service)]),
    ...used(
      "published port",
      (spec.EndpointSpec?.Ports ?? []).map(({ TargetPort }) => TargetPort),
    ),
  ]
}
