import * as Result from "effect/Result"
import { homeVariable } from "../../core/client-path.ts"
import { readFileSync } from "../../core/platform/files.ts"
import { join } from "../../core/platform/path.ts"
import type { Caller } from "../caller.ts"

export type Environment = Readonly<Record<string, string>>

/** Whether a variable's value means true, as docker compose reads it. */
export const isTrue = (value = ""): boolean => /^(1|t|true|y)$/i.test(value.trim())

/** Parses NAME=VALUE options. A name alone takes its value from `env`, or null if that has none. */
export const assignments = (given: ReadonlyArray<string>, env: Environment): ReadonlyMap<string, string | null> =>
  new Map(
    given.map((pair) => {
      const [name = "", value] = pair.split(/=(.*)/s)
      return [name, value ?? (Object.hasOwn(env, name) ? env[name] : undefined) ?? null]
    }),
  )

export const withValues = (all: Iterable<readonly [string, string | null]>): Environment =>
  Object.fromEntries([...all].flatMap(([name, value]) => (value === null ? [] : [[name, value]])))

export const dockerConfigFolder = ({ env }: Pick<Caller, "env">): string =>
  env.DOCKER_CONFIG || join(env[homeVariable] ?? "/", ".docker")

interface DockerSettings {
  readonly proxies?: Readonly<Record<string, Environment>>
  readonly psFormat?: string
  readonly detachKeys?: string
}

/** The settings in docker's config.json, or none if it cannot be read. */
export function dockerSettings(caller: Pick<Caller, "env" | "host">): DockerSettings {
  // A rehearsal's engine has no address, and no settings.
  if (caller.host === "") return {}
  const read = Result.try((): DockerSettings | null =>
    JSON.parse(String(readFileSync(join(dockerConfigFolder(caller), "config.json"), "utf8"))),
  )
  return Result.getOrUndefined(read) ?? {}
}

/** HTTP_PROXY and the other proxy variables that docker's configuration gives to containers and builds. */
export function proxyVariables(caller: Pick<Caller, "env" | "host">): ReadonlyArray<readonly [string, string]> {
  const { proxies } = dockerSettings(caller)
  const own = proxies?.[caller.host] ?? proxies?.default
  return ["http", "https", "no", "ftp", "all"].flatMap((kind) => {
    const value = own?.[`${kind}Proxy`]
    return value ? [`${kind.toUpperCase()}_PROXY`, `${kind}_proxy`].map((name) => [name, value] as const) : []
  })
}
