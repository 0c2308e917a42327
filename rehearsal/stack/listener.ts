// The TCP ports on which a service's server listens.
import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { commandOf } from "../../core/model/container-texts.ts"
import { knownOf } from "./known-images.ts"
import type { ServiceSource } from "./source.ts"
import { hasOwnSettings } from "./storage.ts"

export interface Listener {
  /**
   * All ports that the server listens on, if its image or its command shows them. Its simulated container then refuses
   * all but these and the `possible` ones.
   */
  readonly ports: ReadonlyArray<number> | undefined
  /**
   * Further ports that may be open: the numbers in the container's settings, and its image's defaults if the settings
   * may change them.
   */
  readonly possible: ReadonlyArray<number>
  /** The image's default ports, unless settings may change them. They are weaker evidence than `ports`. */
  readonly exposed: ReadonlyArray<number> | undefined
}

/**
 * Finds the ports on which a container listens. `exposed` are those that the image's registry lists, which for an
 * unknown image are often left over from its base image.
 */
export function listenerOf(
  container: ContainerSpec,
  { files, hasUnknownEnv }: ServiceSource,
  exposed: ReadonlyArray<number> | undefined,
): Listener {
  const { ports: usual, portVariable } = knownOf(container)
  const command = commandOf(container)
  const variables = (container.Env ?? []).filter((pair) => portVariable?.test(pair) ?? true)
  const settings = [command, ...variables, ...files.map(({ text }) => text)].join(" ")
  const defaults = exposed ?? (/fpm/.test(container.Image ?? "") ? undefined : usual)
  const mayMove =
    /\bsh\b|\bport\b|listen/i.test(command) || /\.sh\b|PORT=(\s|$)|\s(\w*(HTTP|SERVER|LISTEN)_+)?PORT=/i.test(settings)
  const isDefault = !hasOwnSettings(container) && !mayMove && !hasUnknownEnv
  const option = /(?:^|\s)(?:--?port[= ]|-p ?|-c ?port=)(\d+)/.exec(command)?.[1]
  const moved = usual?.length === 1 ? Number(option ?? (portVariable && variables[0]?.replace(/.*=/, ""))) : undefined
  const one = (port: number | undefined) => (port ? [port] : undefined)
  const mentioned = (settings.match(/\b\d{2,5}\b/g) ?? []).map(Number)
  return {
    ports: one(moved) ?? (usual && isDefault ? defaults : undefined) ?? one(boundPort(container)),
    possible: [...new Set([...mentioned, ...(moved || isDefault ? [] : (defaults ?? []))])],
    exposed: isDefault ? defaults : undefined,
  }
}

/** The port in a command such as `serve --host 0.0.0.0 --port 8000`. */
function boundPort(container: ContainerSpec): number | undefined {
  const command = commandOf(container)
  const [first, second] = command.matchAll(/\s(?:(?:--bind|-[bS]|runserver)[= ]0\.0\.0\.0:|--port[= ])(\d+)/g)
  const mayHaveMore = second !== undefined || /debug|inspect|metrics|& /.test(command.replaceAll("&&", ";"))
  return first && command.includes("0.0.0.0") && !mayHaveMore ? Number(first[1]) : undefined
}
