import type { ContainerSpec } from "../../../core/model/container-spec.ts"
import { repositoryOf } from "../../machine/engine/image-name.ts"

/** As a stack file has it. */
export type HealthcheckEntry = Readonly<Record<"test" | "interval" | "timeout" | "start_period", string>>

/** While a database fills its folder for the first time, it must not be taken for a dead one. */
const quick = { interval: "5s", timeout: "10s", start_period: "1m" }
/** For commands that start a runtime of their own. */
const slow = { interval: "30s", timeout: "30s", start_period: "1m" }

/** Web servers whose images have curl, and the ports at which they speak HTTP. */
const webPorts: ReadonlyMap<string, ReadonlyArray<number>> = new Map([
  ["nginx", [80, 8080, 443]],
  ["wordpress", [80]],
  ["nextcloud", [80]],
  ["grafana/grafana", [3000]],
  ["gitea/gitea", [3000]],
])

/** Programs that are the server of a well-known image. */
const servers =
  /(^|[\s/])(postgres|mysqld|mariadbd|mongod|redis-server|valkey-server|rabbitmq-server|prometheus|influxd|nginx|traefik|apache2-foreground|(docker-)?entrypoint\.sh)(\s|$)/

const wordsOf = ({ Command = [], Args = [] }: ContainerSpec): string => [...Command, ...Args].join(" ")

/** Whether a container runs its image's server, and not another program that comes with it, such as pg_dump. */
export const runsServer = (spec: ContainerSpec): boolean => /^(-|$)/.test(wordsOf(spec)) || servers.test(wordsOf(spec))

/**
 * A health check that passes whenever the server answers, whatever its users have set up: a wrong one would end containers that work. Undefined: none
 * is known. `ports`: those that are published, as the container has them.
 */
export function healthcheckFor(spec: ContainerSpec, ports: ReadonlyArray<number>): HealthcheckEntry | undefined {
  const { Image = "", Env = [] } = spec
  const words = wordsOf(spec)
  if (!runsServer(spec)) return undefined
  const repository = repositoryOf(Image)
  const port = webPorts.get(repository)?.find((one) => ports.includes(one))
  if (port !== undefined && !/fpm|slim/.test(Image)) {
    const url = port === 443 ? "-k https://127.0.0.1/" : `http://127.0.0.1${port === 80 ? "" : `:${port}`}/`
    // Without -f: one that answers 401 or 404 answers.
    return { test: `curl -s -o /dev/null ${url}`, ...quick }
  }
  if (repository === "traefik")
    return /(^|\s)--ping(=true)?(\s|$)/i.test(words) && !/--(ping|entrypoints\.traefik)\./i.test(words)
      ? { test: "traefik healthcheck --ping", ...quick }
      : undefined
  // They may listen elsewhere than their clients look.
  if (/(^|\s)-p|port|tls/i.test(words)) return undefined
  switch (repository) {
    case "postgres":
    case "postgis/postgis":
    case "timescale/timescaledb": {
      // Otherwise the server's log fills with users that do not exist.
      const [, user = "postgres"] = /^POSTGRES_USER=([\w-]+)$/m.exec(Env.join("\n")) ?? []
      const [, database = user] = /^POSTGRES_DB=([\w-]+)$/m.exec(Env.join("\n")) ?? []
      return { test: `pg_isready -U ${user} -d ${database}`, ...quick }
    }
    case "mysql":
      return { test: "mysqladmin ping", ...quick }
    case "mariadb":
      return { test: "mariadb-admin ping", ...quick }
    case "redis":
      return { test: "redis-cli ping", ...quick }
    case "valkey/valkey":
      return { test: "valkey-cli ping", ...quick }
    case "rabbitmq":
      return { test: "rabbitmq-diagnostics -q ping", ...slow }
    case "mongo":
      // Older ones have another shell.
      return /:[2-4]\b/.test(Image) ? undefined : { test: "mongosh --quiet --eval 'db.runCommand({ping: 1})'", ...slow }
  }
  return undefined
}
