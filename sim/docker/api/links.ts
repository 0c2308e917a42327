import * as Effect from "effect/Effect"
import { apiError } from "../../../core/errors.ts"
import { objectAt } from "../../../nodes/api/http/json.ts"
import { nothing } from "../../../nodes/api/http/reply.ts"
import type { ContainerRequest } from "../../../nodes/engine/engine.ts"
import type { SimulatedContainer } from "../engine/containers/container.ts"
import { hostnameOf, isUp, linksOf } from "../engine/containers/container.ts"
import { findContainer } from "./find.ts"
import type { LocalEngine } from "./local-engine.ts"

/** What `--link db:alias` gives a container on the default bridge: names in /etc/hosts, and variables about the other one. */
export function withLinks(
  request: ContainerRequest,
  links: unknown,
  find: (name: string) => SimulatedContainer | undefined,
): ContainerRequest {
  const { ContainerSpec = {} } = request.spec
  const [Env, Hosts]: [Array<string>, Array<string>] = [[], [...(ContainerSpec.Hosts ?? [])]]
  for (const { name, alias } of request.networks ? [] : linksOf(links)) {
    const other = find(name)
    if (other === undefined) continue
    const prefix = alias.toUpperCase().replaceAll("-", "_")
    Env.push(
      `${prefix}_NAME=/${request.name}/${alias}`,
      ...(other.Request.spec.ContainerSpec?.Env ?? []).map((pair) => `${prefix}_ENV_${pair}`),
    )
    const address = isUp(other.State) && other.State.Addresses?.find(({ Network }) => Network === "bridge")?.IPAddress
    if (!address) continue
    Hosts.push(`${address} ${alias} ${hostnameOf(other)} ${other.Name}`)
    const exposed = Object.keys({
      ...other.Defaults?.ExposedPorts,
      ...objectAt(other.Settings?.Config, "ExposedPorts"),
    })
    for (const [at, [port, protocol = "tcp"]] of exposed.map((one) => one.split("/")).entries()) {
      const [key, url] = [`${prefix}_PORT_${port}_${protocol.toUpperCase()}`, `${protocol}://${address}:${port}`]
      if (at === 0) Env.push(`${prefix}_PORT=${url}`)
      Env.push(`${key}=${url}`, `${key}_ADDR=${address}`, `${key}_PORT=${port}`, `${key}_PROTO=${protocol}`)
    }
  }
  return {
    ...request,
    spec: { ...request.spec, ContainerSpec: { ...ContainerSpec, Hosts, Env: [...Env, ...(ContainerSpec.Env ?? [])] } },
  }
}

/** `docker rm --link web/db` */
export const removeLink = Effect.fnUntraced(function* (engine: LocalEngine, path: string) {
  const [name = "", alias] = path.replace(/^\//, "").split("/")
  const { Id, Request, Settings } = yield* findContainer(engine, name)
  const links = linksOf(Settings?.HostConfig.Links)
  if (alias === undefined)
    return yield* Effect.fail(apiError(500, "Conflict, cannot remove the default link name of the container"))
  if (!Settings || !links.some((one) => one.alias === alias))
    return yield* Effect.fail(apiError(404, `No such container: ${path}`))
  const Links = links.filter((one) => one.alias !== alias).map((one) => `${one.name}:${one.alias}`)
  yield* engine.request({
    op: "update",
    containerId: Id,
    container: Request,
    settings: { ...Settings, HostConfig: { ...Settings.HostConfig, Links } },
  })
  return nothing(204)
})
