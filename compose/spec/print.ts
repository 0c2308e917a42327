import { plainFields } from "../decoder.ts"
import { json } from "../print/json.ts"
import type { Printable } from "../print/scalar.ts"
import { asPrintable, byName, printEntry } from "../print.ts"
import { jobsIn, servicesIn } from "./jobs.ts"
import type { LoadedModel } from "./load.ts"
import type { Project, Service } from "./types.ts"

const entry = (key: string, value: Printable): string => printEntry(key, value, "", "spec")

/** Escapes dollar signs, so that the output can be loaded again. */
export const escapeDollars = (text: string): string => text.replaceAll("$", "$$$$")

/** A service in which each mount that has `create_host_path` with this value leaves the key out. */
export const withImpliedHostPaths = (service: Service, implied: boolean): Service => {
  const volumes = service.volumes?.map((mount) => {
    if (mount.bind?.create_host_path !== implied) return mount
    const { create_host_path: _, ...bind } = mount.bind
    return { ...mount, bind }
  })
  return volumes ? { ...service, volumes } : service
}

/** Shortens each env_file to its path, unless the file is optional. */
export const withPaths = (service: Service): object =>
  service.env_file === undefined
    ? service
    : { ...service, env_file: service.env_file.map((one) => (one.required === false ? one : one.path)) }

const printedService = (service: Service): object => withPaths(withImpliedHostPaths(service, true))

export const mapValues = <T>(map: ReadonlyMap<string, T>, change: (value: T) => object) =>
  new Map([...map].map(([key, value]) => [key, change(value)] as const))

/** Output of `docker compose config`. */
export const projectYaml = (project: Project): string => {
  const section = (name: string, map: ReadonlyMap<string, object>): string =>
    map.size === 0 ? "" : entry(name, asPrintable(map))
  return escapeDollars(
    [
      project.name === "" ? "" : entry("name", project.name),
      entry("services", asPrintable(mapValues(servicesIn(project), printedService))),
      section("jobs", mapValues(jobsIn(project), printedService)),
      section("networks", project.networks),
      section("volumes", project.volumes),
      section("secrets", project.secrets),
      section("configs", project.configs),
      section("models", project.models),
      ...byName(project.extensions).map(([key, value]) => entry(key, value)),
    ].join(""),
  )
}

/** Output of `docker compose config --no-interpolate`. */
export const modelText = ({ root, name }: Pick<LoadedModel, "root" | "name">, format: "yaml" | "json"): string => {
  const model = new Map([...plainFields(root), ["name", name] as const])
  return format === "json"
    ? json(model, { indent: "  " })
    : byName(model)
        .map(([key, value]) => entry(key, value))
        .join("")
}
