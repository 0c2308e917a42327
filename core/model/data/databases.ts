// Which services are databases, and where they keep their data.

import { cleanPath } from "../../go/path.ts"
import type { ContainerSpec } from "../container-spec.ts"
import { imageNameLabel } from "../labels/project-labels.ts"
import { deployedImageLabel } from "../lifecycle.ts"
import { type MountUse, usesOf } from "../mounts.ts"
import type { ServiceSpec } from "../service.ts"
import { isShipped } from "../shipped-image.ts"

/** The last part of the names of images whose servers own their folder. Those in one group use the same files. */
const families = `postgres postgresql postgis pgvector pgvecto-rs timescaledb timescaledb-ha,
  mysql mysql-server mariadb percona percona-server, mongo mongodb mongodb-community-server,
  redis redis-stack redis-stack-server valkey keydb, rabbitmq, kafka cp-kafka, zookeeper, etcd, elasticsearch opensearch,
  meilisearch, solr, clickhouse clickhouse-server, influxdb, prometheus, cassandra, couchdb, cockroach, neo4j`
  .split(/,\s+/)
  .map((names) => names.split(" "))

const familyOf = (image: string): string | undefined =>
  families.find((names) => names.includes(image.replace(/^.*\//, "").replace(/[:@].*/, "")))?.[0]

function familyOfService({ Labels, TaskTemplate }: ServiceSpec): string | undefined {
  const image = Labels?.[deployedImageLabel] ?? TaskTemplate.ContainerSpec?.Image ?? ""
  // A shipped image is named after its service, which proves nothing.
  return familyOf(isShipped(image) ? (Labels?.[imageNameLabel] ?? "") : image)
}

/** An image that a project builds from a database's has another name, but the same folder. */
const databaseFolder = /^\/var\/(lib\/(postgresql|mysql)|opt\/mssql)(\/|$)/

export const isKnownDatabase = (spec: ServiceSpec): boolean =>
  familyOfService(spec) !== undefined ||
  usesOf(spec).some(({ target, isWritable }) => isWritable && databaseFolder.test(target))

/** The images' own places for data. Folders for dumps, logs and settings are not among them. */
const dataFolders = [
  /^\/(var\/lib|bitnami)\/postgresql(\/\d+)?(\/(data|pgdata|docker|main))*$/,
  /^\/(var\/lib|bitnami)\/(mysql|mariadb|mongodb|redis|valkey|rabbitmq|kafka|zookeeper|etcd)(\/data|\/mnesia)?$/,
  /^\/(var\/lib|bitnami)\/(clickhouse|influxdb\d?|cassandra|elasticsearch)(\/data)?$/,
  /^\/(var\/opt\/mssql|var\/solr|prometheus|home\/postgres\/pgdata)(\/data)?$/,
  /^\/(usr\/share\/(elastic|open)search|opt\/couchdb)\/data$/,
  /^\/(data\/db|meili_data|etcd-data|cockroach\/cockroach-data)$/,
]

const isUsualDataFolder = (target: string): boolean => dataFolders.some((pattern) => pattern.test(target))

/** The folder that a variable or an argument has chosen instead. */
function chosenFolder({ Env = [], Command = [], Args = [] }: ContainerSpec): string | undefined {
  const flag = /(?:^|\s)(?:-D|--data-?dir|--dbpath|--dir|--storage\.tsdb\.path)[= ](\/[^\s;"']+)/
  const path = flag.exec([...Command, ...Args].join(" "))?.[1] ?? /^PGDATA=(\/.+)/m.exec(Env.join("\n"))?.[1]
  return path && cleanPath(path)
}

export const isWithin = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`)

/** Whether a known database keeps its data in this mount. */
export function isDataFolder(spec: ServiceSpec, { target, isWritable }: MountUse): boolean {
  if (!isWritable || !isKnownDatabase(spec)) return false
  const chosen = chosenFolder(spec.TaskTemplate.ContainerSpec ?? {})
  if (chosen !== undefined) return isWithin(chosen, target)
  if (target !== "/data") return isUsualDataFolder(target)
  // The others use it for files to import.
  return ["redis", "zookeeper", "neo4j"].includes(familyOfService(spec) ?? "")
}

/** Whether a container that writes to a database's data folder is that database too, rather than a backup program. */
export function isSameDatabase(
  spec: ServiceSpec,
  own: MountUse,
  other: { readonly image: string; readonly target: string },
): boolean {
  if (other.target !== own.target && !isUsualDataFolder(other.target)) return false
  const family = familyOfService(spec)
  // A built image may have any name, and the engine shows only an ID once a tag has moved.
  return family === undefined || family === familyOf(other.image) || /^(sha256:)?[\da-f]{12,}$/.test(other.image)
}

export const initFolder = "/docker-entrypoint-initdb.d"

/** Where a container's init scripts would put their data. `targets`: those of its mounts, and of its image's volumes. */
export const importFolderOf = (container: ContainerSpec, targets: ReadonlyArray<string>): string | undefined =>
  chosenFolder(container) ?? targets.map(cleanPath).find(isUsualDataFolder)

/** During its first import a database listens only on its socket, so a health check that uses TCP waits for the end. */
export function checksOverTcp({ Healthcheck }: ContainerSpec = {}): boolean {
  const test = Healthcheck?.Test?.join(" ") ?? ""
  const host = /\s(?:-h\s*|--host[= ])["']?([^\s"']+)/.exec(test)?.[1]
  if (host === undefined) return /postgres(ql)?:\/\/[^/]|--protocol[= ]tcp|healthcheck\.sh.* --connect/i.test(test)
  // To MySQL's clients, localhost means the socket.
  return !host.startsWith("/") && (host !== "localhost" || /pg_isready|psql/.test(test))
}
