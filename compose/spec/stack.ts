import type { StackConfig } from "../config.ts"
import { defined } from "../decoder.ts"
import { fileObject, network, volume } from "../keys/file.ts"
import type { Key } from "../keys/key.ts"
import { service } from "../keys/service.ts"
import type { LoadedStack } from "../load.ts"
import { ignoredProperties } from "../properties.ts"
import type { LoadedProject } from "./load.ts"
import { changeField, mapFields } from "./nodes.ts"
import type { FileObject, Service } from "./types.ts"

/*
 * Converts a project to a stack. The tables of keys convert key by key, and this file handles what depends on several
 * keys.
 */

/**
 * Moves a service's `scale` and resource limits under `deploy`, the only place where a stack has them. Values that are
 * already there win.
 */
function withDeploy(given: Service): Service {
  const { deploy, scale, cpus, mem_limit, mem_reservation, pids_limit } = given
  const limits = { ...defined<object>({ cpus, memory: mem_limit, pids: pids_limit }), ...deploy?.resources?.limits }
  const reservations = { ...defined<object>({ memory: mem_reservation }), ...deploy?.resources?.reservations }
  return { ...given, deploy: defined({ replicas: scale, ...deploy, resources: { limits, reservations } }) }
}

function toStack({ project, variables }: LoadedProject): StackConfig {
  const section = <S, P>(
    { attributes }: Key<S, P>,
    entries: ReadonlyMap<string, P>,
    prepare: (entry: P, key: string) => P,
  ): ReadonlyMap<string, S> =>
    new Map(
      [...entries].flatMap(([key, entry]) => {
        const converted = attributes.toStack?.(prepare(entry, key))
        return converted === undefined ? [] : [[key, converted]]
      }),
    )
  // Drop generated names, so that the stack adds its own prefix. Explicit names are kept.
  const unnamed = <T extends { readonly name?: string }>(entry: T, key: string): T =>
    entry.name === `${project.name}_${key}` ? defined<T>({ ...entry, name: undefined }) : entry
  const files = (kind: "secrets" | "configs") =>
    section(fileObject, project[kind], (entry, key): FileObject => {
      const content = variables.get(`${kind}.${key}`)
      return unnamed(
        content === undefined ? entry : defined<FileObject>({ ...entry, content, environment: undefined }),
        key,
      )
    })
  return {
    version: "3.13",
    services: section(service, project.services, withDeploy),
    networks: section(network, project.networks, unnamed),
    volumes: section(volume, project.volumes, unnamed),
    secrets: files("secrets"),
    configs: files("configs"),
    extensions: project.extensions,
  }
}

/** Converts a project to a stack, keeping the locations of its original files. */
export function stackOf(loaded: LoadedProject): LoadedStack {
  const { root, project, directory, warnings } = loaded
  const active = changeField(root, "services", (all) =>
    all.kind === "mapping" ? mapFields(all, (one, name) => (project.services.has(name) ? one : undefined)) : all,
  )
  const { unsupported, deprecated } = ignoredProperties([active], "spec")
  // The keys in `explained` are left out of the plain warnings, because the conversion reports them with advice on what
  // to write instead.
  const lacksImage = [...project.services.values()].some(({ build, image }) => build && !image)
  const explained = ["container_name", "volumes_from", ...(lacksImage ? ["build"] : [])]
  const isPlain = (key: string): boolean => !explained.includes(key)
  return {
    config: toStack(loaded),
    documents: [{ file: "-", lines: [], root }],
    warnings,
    ignored: { unsupported: unsupported.filter(isPlain), deprecated: deprecated.filter(isPlain) },
    source: { project, directory },
  }
}
