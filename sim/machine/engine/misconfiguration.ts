import { baseOf, type SimulatedContainer } from "./container.ts"
import { repositoryOf } from "./image-name.ts"

/** How a server ends at once that lacks settings. */
interface Refusal {
  readonly exitCode: number
  readonly text: string
}

/** What the entry point of a database wants to know, one of them, and what it says without. */
const passwords: Readonly<Record<string, readonly [wanted: RegExp, text: string]>> = {
  postgres: [
    /^POSTGRES_(PASSWORD(_FILE)?=.|HOST_AUTH_METHOD=trust)/,
    "Error: Database is uninitialized and superuser password is not specified.\n       You must specify POSTGRES_PASSWORD to a non-empty value for the superuser.",
  ],
  mysql: [
    /^MYSQL_(ROOT_PASSWORD(_FILE)?|ALLOW_EMPTY_PASSWORD|RANDOM_ROOT_PASSWORD)=./,
    "[ERROR] [Entrypoint]: Database is uninitialized and password option is not specified\n    You need to specify one of MYSQL_ROOT_PASSWORD, MYSQL_ALLOW_EMPTY_PASSWORD and MYSQL_RANDOM_ROOT_PASSWORD",
  ],
  mariadb: [
    /^(MARIADB|MYSQL)_(ROOT_PASSWORD(_FILE|_HASH)?|ALLOW_EMPTY(_ROOT)?_PASSWORD|RANDOM_ROOT_PASSWORD)=./,
    "[ERROR] [Entrypoint]: Database is uninitialized and password option is not specified\n    You need to specify one of MARIADB_ROOT_PASSWORD, MARIADB_ALLOW_EMPTY_ROOT_PASSWORD and MARIADB_RANDOM_ROOT_PASSWORD",
  ],
}

/** Whether a well-known server that somebody starts by hand gives up for what it was not told. */
export function misconfiguration(container: SimulatedContainer): Refusal | undefined {
  const env = [...(container.Defaults?.Env ?? []), ...(container.Request.spec.ContainerSpec?.Env ?? [])]
  const repository = repositoryOf(baseOf(container))
  const [wanted, text] = passwords[repository] ?? []
  if (wanted && text && !env.some((pair) => wanted.test(pair))) return { exitCode: 1, text }
  if (repository !== "registry" || !env.includes("REGISTRY_AUTH=htpasswd")) return undefined
  const missing = ["realm", "path"].find(
    (key) => !env.some((pair) => pair.startsWith(`REGISTRY_AUTH_HTPASSWD_${key.toUpperCase()}=`)),
  )
  const why = `"${missing}" must be set for htpasswd access controller`
  return missing ? { exitCode: 2, text: `panic: unable to configure authorization (htpasswd): ${why}` } : undefined
}
