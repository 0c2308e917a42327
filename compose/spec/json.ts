import type { Whole } from "../decoder.ts"
import { defined } from "../decoder.ts"
import { inOrder } from "../keys/collections.ts"
import { deploy as deployKey } from "../keys/deploy.ts"
import { network as networkKey } from "../keys/file.ts"
import { service as serviceKey } from "../keys/service.ts"
import { json } from "../print/json.ts"
import type { Printable } from "../print/scalar.ts"
import { asPrintable, byName } from "../print.ts"
import { jobsIn, servicesIn } from "./jobs.ts"
import { escapeDollars, mapValues, withImpliedHostPaths, withPaths } from "./print.ts"
import type { Network, Project, Service, Ulimits, Volume } from "./types.ts"

const withoutZeros = (limit: object | Whole | null): object | Whole | null =>
  limit === null || typeof limit !== "object"
    ? limit
    : Object.fromEntries(Object.entries(limit).filter(([, value]) => Number(value) !== 0))

const limitsOf = (limits: Ulimits | undefined) =>
  limits && new Map([...limits].map(([name, limit]) => [name, withoutZeros(limit)]))

/** Capitalizes an object's keys, for Go's fields that have no JSON name of their own. */
const withCapitals = (one: object): object =>
  Object.fromEntries(Object.entries(one).map(([key, value]) => [key.charAt(0).toUpperCase() + key.slice(1), value]))

/**
 * A service in the form of compose's JSON, in which some parts are present even when empty, and some are written
 * differently.
 */
const completeService = (service: Service): object => {
  const { deploy, develop, build, blkio_config: blkio, ulimits } = service
  const changed = {
    deploy: deploy && inOrder(deployKey, { resources: {}, placement: {}, ...deploy }),
    develop:
      develop &&
      defined<object>({
        ...develop,
        watch: develop.watch?.map(({ path, action, target, exec, ...rest }) =>
          defined<object>({ path, action, target, exec: { command: null, ...exec }, ...rest }),
        ),
      }),
    build: build && defined<object>({ ...build, ulimits: limitsOf(build.ulimits) }),
    blkio_config:
      blkio &&
      Object.fromEntries(
        Object.entries(blkio).map(([key, value]) => [key, Array.isArray(value) ? value.map(withCapitals) : value]),
      ),
    ulimits: limitsOf(ulimits),
  }
  return inOrder(serviceKey, { command: null, entrypoint: null, ...withPaths(service), ...defined<object>(changed) })
}

const printedService = (service: Service): object => completeService(withImpliedHostPaths(service, true))

const completeNetwork = (network: Network): object => inOrder(networkKey, { ipam: {}, ...network })

const printed = (object: object): string => {
  const [[, printable = null] = []] = asPrintable(new Map([["one", object]]))
  return json(printable)
}

/**
 * The JSON texts whose digest shows that a container or network is up to date. The first is the one that docker compose
 * 5 hashes. The second is that of docker compose 2 and earlier releases of Drydock, which may have created it.
 */
export type HashedTexts = readonly [current: string, former: string]

export const hashedNetwork = (network: Network): HashedTexts => {
  const { options: _, ...ipam } = network.ipam ?? {}
  return [printed(completeNetwork(network)), printed(completeNetwork({ ...network, ipam }))]
}

/** The JSON text that docker compose hashes for a volume. */
export const hashedVolume = ({ name, driver = "local", ...rest }: Volume): string =>
  printed(defined<object>({ name, driver, ...rest }))

/** The texts of a service. They leave out the keys below. */
export const hashedService = ({
  build: _build,
  pull_policy: _policy,
  scale: _scale,
  depends_on: _needs,
  profiles: _profiles,
  deploy,
  ...service
}: Service): HashedTexts => {
  const { replicas: _replicas, ...rest } = deploy ?? {}
  const hashed = deploy === undefined ? service : { ...service, deploy: rest }
  return [printed(printedService(hashed)), printed(completeService(withImpliedHostPaths(hashed, false)))]
}

/** Output of `docker compose config --format json`. */
export const projectJson = (project: Project): string => {
  const same = (value: object) => value
  const sections: ReadonlyArray<readonly [string, ReadonlyMap<string, object>]> = [
    ["jobs", mapValues(jobsIn(project), printedService)],
    ["networks", mapValues(project.networks, completeNetwork)],
    ["volumes", mapValues(project.volumes, same)],
    ["secrets", mapValues(project.secrets, same)],
    ["configs", mapValues(project.configs, same)],
    ["models", mapValues(project.models, same)],
  ]
  const root = new Map<string, Printable>([
    ["name", project.name],
    ["services", asPrintable(mapValues(servicesIn(project), printedService))],
    ...sections.flatMap(([name, map]) => (map.size === 0 ? [] : [[name, asPrintable(map)] as const])),
    ...byName(project.extensions),
  ])
  return escapeDollars(json(root, { indent: "  " }))
}
