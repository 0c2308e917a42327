import { absolutePath } from "../../core/client-path.ts"
import { quote } from "../../core/go/quote.ts"
import type { FileObjectConfig, NetworkConfig, ServiceConfig, StackConfig, VolumeConfig } from "../config.ts"
import { type Cursor, extensionsOf, fail, fieldOf, type LoadContext } from "../decoder.ts"
import { type Document, mappingOf } from "../document.ts"
import { inOrder, stackDecoder } from "../keys/collections.ts"
import { fileObject, network, volume } from "../keys/file.ts"
import { service } from "../keys/service.ts"
import { textOf } from "../spec/nodes.ts"
import type { Minor } from "../version.ts"
import { resolveEnvironment } from "./environment.ts"
import { mapping, mergeEntries } from "./merge.ts"

/*
 * Decodes stack files to a stack. The tables of keys decode and merge key by key, and this file handles what depends on
 * several keys.
 */

/** An entry of a top-level section. */
interface Entry extends Cursor {
  readonly kind: "service" | "network" | "volume" | "secret" | "config"
  readonly key: string
  readonly minor: Minor
}

function decodeService(at: Entry): ServiceConfig {
  const decoded = stackDecoder(service)(at) ?? {}
  const environment = resolveEnvironment(at, decoded.environment, decoded.env_file)
  return inOrder(service, { ...decoded, environment, extensions: extensionsOf(at.node) })
}

/** The name of an external object: its own, or the deprecated `external.name`, or its key. */
function externalName(at: Entry, own: string | undefined): string {
  const { kind, key, minor } = at
  const old = textOf(fieldOf(fieldOf(at.node, "external"), "name"))
  if (!old) return own ?? key
  if (own !== undefined) {
    fail(at, "decode", `${kind} ${key}: ${kind}.external.name and ${kind}.name conflict; only use ${kind}.name`)
  } else if (minor >= (kind === "volume" ? 4 : 5)) {
    at.load.warnings.push(`${kind} ${key}: ${kind}.external.name is deprecated in favor of ${kind}.name`)
  }
  return old
}

/** Decodes a network. Networks and volumes keep their `x-` keys only if they are external. */
function decodeNetwork(at: Entry): NetworkConfig {
  const decoded = stackDecoder(network)(at) ?? {}
  if (!decoded.external) return decoded
  return inOrder(network, { ...decoded, name: externalName(at, decoded.name), extensions: extensionsOf(at.node) })
}

function decodeVolume(at: Entry): VolumeConfig {
  const decoded = stackDecoder(volume)(at) ?? {}
  if (!decoded.external) return decoded
  const conflict = ["driver", "driver_opts", "labels"].find((key) => key in decoded)
  if (conflict !== undefined) {
    fail(at, "decode", `conflicting parameters "external" and ${quote(conflict)} specified for volume ${quote(at.key)}`)
  }
  return inOrder(volume, { name: externalName(at, decoded.name), external: true, extensions: extensionsOf(at.node) })
}

function decodeFileObject(at: Entry): FileObjectConfig {
  const { kind, key } = at
  const decoded = { ...stackDecoder(fileObject)(at), extensions: extensionsOf(at.node) }
  if (decoded.external) return inOrder(fileObject, { ...decoded, name: externalName(at, decoded.name) })
  if (decoded.driver !== undefined && decoded.file !== undefined) {
    fail(at, "decode", `${kind} ${key}: ${kind}.driver and ${kind}.file conflict; only use ${kind}.driver`)
  }
  // As in Docker, a missing `file` resolves to the working directory itself, which a deploy then cannot read.
  const file = decoded.driver === undefined ? absolutePath(at.load.workingDir, decoded.file ?? "") : undefined
  return inOrder(fileObject, { ...decoded, file })
}

/** Decodes a valid document: short syntax expanded, paths absolute, variables resolved. */
export function decodeStack({ root }: Document, minor: Minor, load: LoadContext): StackConfig {
  const section = <T>(kind: Entry["kind"], decode: (at: Entry) => T): ReadonlyMap<string, T> =>
    new Map(
      [...mappingOf(root.fields.get(`${kind}s`)?.node)].map(([key, { node }]) => [
        key,
        decode({ node, name: kind === "service" ? "" : `[${key}]`, load, kind, key, minor }),
      ]),
    )
  return {
    version: `3.${minor}`,
    services: section("service", decodeService),
    networks: section("network", decodeNetwork),
    volumes: section("volume", decodeVolume),
    secrets: section("secret", decodeFileObject),
    configs: section("config", decodeFileObject),
    extensions: extensionsOf(root) ?? new Map(),
  }
}

/**
 * Merges two files' versions of a service. Its configs, ports, secrets and volumes become unique and sorted, even if
 * the later file only names the service.
 */
function mergeService(base: ServiceConfig, over: ServiceConfig): ServiceConfig {
  const keyed = ["configs", "ports", "secrets", "volumes"].flatMap((key) => (key in base ? [[key, []]] : []))
  return service.attributes.stack?.merge?.(base, { ...Object.fromEntries(keyed), ...over }) ?? over
}

/** Merges decoded files. Top-level objects are replaced as a whole; only the first file's `x-` keys at the root are kept. */
export const mergeStacks = (base: StackConfig, over: StackConfig): StackConfig => ({
  ...base,
  services: mergeEntries(mergeService)(base.services, over.services),
  networks: mapping(base.networks, over.networks),
  volumes: mapping(base.volumes, over.volumes),
  secrets: mapping(base.secrets, over.secrets),
  configs: mapping(base.configs, over.configs),
})
