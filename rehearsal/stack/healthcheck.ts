import { repositoryOf } from "../../core/image-name.ts"
import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { commandOf, isAtLeast, runsServer } from "./known-images.ts"

/** As a stack file has it. */
export type HealthcheckEntry = Readonly<Record<"test" | "interval" | "timeout" | "start_period", string>>

const quick = { interval: "5s", timeout: "10s", start_period: "1m" }
/** While a server fills its folder for the first time, migrates it or recovers from a crash, it must not be taken for a dead one. */
const patient = { ...quick, start_period: "10m" }
/** For commands that start a runtime of their own. */
const slow = { ...patient, interval: "30s", timeout: "30s" }

/** Since which version an image has the command of its check. Those that are not here always had it. */
const since: ReadonlyMap<string, ReadonlyArray<number>> = new Map([
  ["nginx", [1, 17, 10]],
  ["grafana/grafana", [10]],
  ["gitea/gitea", [1, 17]],
  ["traefik", [2]],
  ["postgres", [9, 3]],
  ["rabbitmq", [3, 8]],
  ["mongo", [6]],
])

/** Web servers whose images have curl, and the ports at which they speak HTTP. */
const webPorts: ReadonlyMap<string, ReadonlyArray<number>> = new Map([
  ["nginx", [80, 8080, 443]],
  ["wordpress", [80]],
  ["nextcloud", [80]],
  ["grafana/grafana", [3000]],
  ["gitea/gitea", [3000]],
])

/**
 * A health check that passes whenever the server answers, whatever its users have set up: a wrong one would end containers that work. Undefined: none
 * is known. `ports`: those that are published, as the container has them.
 */
export function healthcheckFor(spec: ContainerSpec, ports: ReadonlyArray<number>): HealthcheckEntry | undefined {
  const { Image = "", Env = [] } = spec
  const words = commandOf(spec)
  if (!runsServer(spec)) return undefined
  const repository = repositoryOf(Image)
  const version = since.get(repository)
  if (version && !isAtLeast(Image, ...version)) return undefined
  const port = webPorts.get(repository)?.find((one) => ports.includes(one))
  if (port !== undefined && !/fpm|slim|distroless|cli/.test(Image)) {
    const url = port === 443 ? "-k https://127.0.0.1/" : `http://127.0.0.1${port === 80 ? "" : `:${port}`}/`
    // Without -f: one that answers 401 or 404 answers.
    return { test: `curl -s -o /dev/null ${url}`, ...(repository === "nginx" ? quick : patient) }
  }
  if (repository === "traefik")
    return /(^|\s)--ping(=true)?(\s|$)/i.test(words) && !/--(ping|entrypoints\.traefik)\./i.test(words)
      ? { test: "traefik healthcheck --ping", ...quick }
      : undefined
  // They may listen elsewhere than their clients look, or need their own name, which a task has only once it is healthy.
  if (/(^|\s)-p|port|tls|socket|bind\b|\.conf|sentinel|repl-?set|svr|wsrep|cluster/i.test(words)) return undefined
  // Clients follow these, and the service's own name leads nowhere until its task is healthy.
  const local = Env.some((pair) => /^(PGHOST(ADDR)?|MYSQL_HOST)=/.test(pair)) ? " -h 127.0.0.1" : ""
  switch (repository) {
    case "postgres":
    case "postgis/postgis":
    case "timescale/timescaledb": {
      // Otherwise the server's log fills with users that do not exist.
      const [, user = "postgres"] = /^POSTGRES_USER=([\w-]+)$/m.exec(Env.join("\n")) ?? []
      const [, database = user] = /^POSTGRES_DB=([\w-]+)$/m.exec(Env.join("\n")) ?? []
      return { test: `pg_isready${local} -U ${user} -d ${database}`, ...patient }
    }
    case "mysql":
      return { test: `mysqladmin${local} ping`, ...patient }
    case "mariadb": {
      // Old versions have only the one name, new ones only the other.
      const isRenamed = isAtLeast(Image, 10, 4, 6)
      return isRenamed === undefined
        ? undefined
        : { test: `${isRenamed ? "mariadb-admin" : "mysqladmin"}${local} ping`, ...patient }
    }
    case "redis":
      return { test: "redis-cli ping", ...quick }
    case "valkey/valkey":
      return { test: "valkey-cli ping", ...quick }
    case "rabbitmq":
      return { test: "rabbitmq-diagnostics -q ping", ...slow }
    case "mongo":
      return { test: "mongosh --quiet --eval 'db.runCommand({ping: 1})'", ...slow }
  }
  return undefined
}
