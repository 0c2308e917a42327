import { familiarName, repositoryOf } from "../../core/image-name.ts"
import { type Millis, seconds } from "../../core/instant.ts"
import type { ContainerSpec } from "../../core/model/container-spec.ts"

/** What is known of an image's server. What is left out is unknown, not absent. */
export interface KnownImage {
  /** "none": any number of it are one service. "own": each has data of its own. "replicated": each has, and several may form a cluster. */
  readonly state?: "none" | "own" | "replicated"
  /** Where it keeps data that must outlive a container. */
  readonly data?: string
  /** A mount above that folder is hidden by the image's own anonymous volume, and one below it is not used. */
  readonly needsExactMount?: boolean
  /** Its files of settings cannot name another folder. */
  readonly hasFixedData?: true
  /** Where it listens unless it is told otherwise. */
  readonly ports?: ReadonlyArray<number>
  /** MiB. With less and its default settings, it is killed at its start or under light load. Far below what its makers recommend. */
  readonly memory_min?: number
  /** From its start until it answers. */
  readonly startup_ms?: Millis
}

const postgres: KnownImage = {
  state: "own",
  data: "/var/lib/postgresql/data",
  needsExactMount: true,
  ports: [5432],
  memory_min: 32,
  startup_ms: seconds(2),
}
const mysql: KnownImage = { state: "own", data: "/var/lib/mysql", needsExactMount: true, ports: [3306] }
const web: KnownImage = { state: "none", ports: [80] }

/** By repository, without a registry. */
const images: ReadonlyMap<string, KnownImage> = new Map(
  Object.entries<KnownImage>({
    postgres,
    "postgis/postgis": postgres,
    "pgvector/pgvector": postgres,
    "timescale/timescaledb": postgres,
    mysql: { ...mysql, memory_min: 300, startup_ms: seconds(8) },
    mariadb: { ...mysql, memory_min: 80, startup_ms: seconds(5) },
    mongo: { state: "own", data: "/data/db", needsExactMount: true, ports: [27017], memory_min: 100 },
    influxdb: { state: "own", data: "/var/lib/influxdb" },
    neo4j: { state: "own", data: "/data" },
    "qdrant/qdrant": { state: "own", data: "/qdrant/storage" },
    "getmeili/meilisearch": { state: "own", data: "/meili_data" },
    "nodered/node-red": { state: "own", data: "/data" },
    "mssql/server": { state: "own", data: "/var/opt/mssql", memory_min: 1_900 },
    elasticsearch: {
      state: "replicated",
      data: "/usr/share/elasticsearch/data",
      memory_min: 512,
      startup_ms: seconds(20),
    },
    "opensearchproject/opensearch": { state: "replicated", data: "/usr/share/opensearch/data", memory_min: 512 },
    cassandra: { state: "replicated", data: "/var/lib/cassandra", memory_min: 512 },
    kibana: { ports: [5601], memory_min: 300 },
    logstash: { memory_min: 400 },
    redis: { state: "own", ports: [6379], startup_ms: 200 },
    memcached: { state: "own", ports: [11211] },
    rabbitmq: { state: "replicated", memory_min: 100, startup_ms: seconds(8) },
    "apache/kafka": { state: "replicated", memory_min: 300 },
    "confluentinc/cp-kafka": { state: "replicated", memory_min: 300 },
    wordpress: { data: "/var/www/html", ports: [80] },
    nextcloud: { data: "/var/www/html", ports: [80] },
    ghost: { state: "own", data: "/var/lib/ghost/content", ports: [2368], memory_min: 100 },
    "grafana/grafana": { state: "own", data: "/var/lib/grafana", ports: [3000] },
    "prom/prometheus": { state: "own", data: "/prometheus", hasFixedData: true, ports: [9090] },
    "bitnami/prometheus": { state: "own", data: "/opt/bitnami/prometheus/data", hasFixedData: true, ports: [9090] },
    "louislam/uptime-kuma": { state: "own", data: "/app/data", ports: [3001] },
    "vaultwarden/server": { state: "own", data: "/data", ports: [80, 3012] },
    "portainer/portainer-ce": { state: "own", data: "/data", ports: [8000, 9000, 9443] },
    "portainer/portainer": { state: "own", data: "/data", ports: [8000, 9000] },
    "gitlab/gitlab-ce": { state: "own", data: "/var/opt/gitlab", memory_min: 2_000 },
    "gitlab/gitlab-ee": { state: "own", data: "/var/opt/gitlab", memory_min: 2_000 },
    "jenkins/jenkins": { state: "own", data: "/var/jenkins_home", ports: [8080, 50000], memory_min: 256 },
    "sonatype/nexus3": { state: "own", data: "/nexus-data", memory_min: 1_000 },
    sonarqube: { state: "own", ports: [9000], memory_min: 1_500 },
    keycloak: { ports: [8080, 8443, 9000], memory_min: 300 },
    adminer: { ports: [8080] },
    nginx: { ...web, startup_ms: 200 },
    httpd: web,
    haproxy: { state: "none" },
    "nginxinc/nginx-unprivileged": { state: "none", ports: [8080] },
    "traefik/whoami": web,
    "containous/whoami": web,
    "dockersamples/examplevotingapp_vote": web,
    // Its socket.io sessions need the same replica for each request.
    "dockersamples/examplevotingapp_result": { ports: [80] },
  }),
)

/** Programs with state, whoever made the image. */
const single =
  /(^|[/_-])(postgres|postgresql|pgvector|mysql|mariadb|percona|mongo|mongodb|neo4j|influxdb|redis|valkey|dragonfly|mosquitto|activemq|openldap|opentsdb|nats-streaming|prometheus|loki|registry|jenkins|gitea|portainer)$/
const clustered =
  /(^|[/_-])(couchdb|cassandra|scylla|cockroach|clickhouse(-server)?|elasticsearch|opensearch|solr|rabbitmq|nats|kafka|redpanda|zookeeper|etcd|consul|vault|minio|alertmanager|galera|patroni|cluster)$/

/** Programs that are the server of a well-known image. */
const servers =
  /(^|[\s/])(postgres|mysqld|mariadbd|mongod|redis-server|valkey-server|rabbitmq-server|prometheus|influxd|nginx|traefik|apache2-foreground|start(-dev)?|(docker-)?entrypoint\.sh)(\s|$)/
/** Their arguments name servers, too: `pg_dump -U postgres`. */
const clients = /\b(pg_dump(all)?|pg_restore|psql|mysqldump|mariadb-dump|mongodump|mongosh|redis-cli)\b/

/** Whether an image is known to come with a health check, for when no registry tells. */
export const hasOwnHealthcheck = (repository: string): boolean =>
  /(^|\/)(gitlab-[ce]e|pihole|cadvisor|uptime-kuma|vaultwarden\/server|authelia|paperless-ngx|open-webui|localstack|filebrowser|etherpad|graylog|jellyfin\/jellyfin|mattermost-\w+-edition|netdata|node-red|kong|swarmpit)$/.test(
    repository,
  )

/** Images of Docker's library, and of makers who ship none. A name without a maker may as well be somebody's own build. */
const unchecked =
  /^((postgres|mysql|percona|mongo(-express)?|redis|valkey\/valkey|eclipse-mosquitto|registry|couchdb|solr|nats|zookeeper|consul|vault|traefik|caddy|varnish|tomcat|php|node|python|ruby|golang|openjdk|eclipse-temurin|alpine|busybox|debian|ubuntu|phpmyadmin|drupal|joomla|matomo|mediawiki|redmine|telegraf)$|(prom|grafana|bitnami|portainer|hashicorp)\/|minio\/minio$|dpage\/pgadmin4$)/

/** Whether an image is known to come without a health check. Of all others it is unknown, not absent. */
export function lacksHealthcheck(image: string): boolean {
  const repository = wellKnownName(image)
  // Its releases had one until 2019.
  if (repository === "minio/minio" && /:RELEASE\.201/.test(image)) return false
  return !hasOwnHealthcheck(repository) && (images.has(repository) || unchecked.test(repository))
}

/** In a company's own registry, "nginx" may be anything. */
const wellKnownName = (image: string): string =>
  repositoryOf(image)
    .replace(/^(registry\.hub\.docker\.com|public\.ecr\.aws\/docker|mirror\.gcr\.io)\/library\//, "")
    .replace(/^(quay\.io|ghcr\.io|docker\.elastic\.co|mcr\.microsoft\.com)\//, "")
    .replace(/^(\w+)\/\1$/, (both, name: string) => (images.has(name) ? name : both))

/** Applications that convert their data when a new version starts, for which their makers know no way back but a backup. */
export const migratesOneWay = ({ Image = "" }: ContainerSpec): boolean =>
  /(^|\/)(gitlab(-[ce]e)?|gitea|forgejo|nextcloud|ghost|sonarqube|nexus3|keycloak|metabase|n8n|uptime-kuma|immich-server|mattermost-\w+-edition)$/.test(
    repositoryOf(Image),
  )

/** Proxies never end because something that they call is gone. */
export const isProxy = ({ Image = "" }: ContainerSpec): boolean =>
  /(^|\/)(traefik|caddy|haproxy)$/.test(repositoryOf(Image))

/** Well-known servers and exporters, and commands that wait, try again while a service that they call is gone; other programs may end. */
export function triesAgain(spec: ContainerSpec): boolean {
  const repository = wellKnownName(spec.Image ?? "")
  const known = knownOf(spec)
  return (
    /exporter|phpmyadmin|pgadmin|promtail|telegraf/.test(repository) ||
    /\b(celery|wait-for\S*|dockerize|until)\b|\bsleep\b.*\bdone\b/s.test(commandOf(spec)) ||
    known.ports !== undefined ||
    known.state === "none"
  )
}

export const commandOf = ({ Command = [], Args = [] }: ContainerSpec): string => [...Command, ...Args].join(" ")

/** A Redis that is told to write nothing down. */
export function savesNothing({ Command = [], Args = [] }: ContainerSpec): boolean {
  const command = [...Command, ...Args].map((word) => word || '""').join(" ")
  return /--save (""|'')/.test(command) && !/appendonly"? "?yes|\.conf/.test(command)
}

/** Whether a container runs its image's server, and not another program that comes with it, such as pg_dump. */
export function runsServer(spec: ContainerSpec): boolean {
  const command = commandOf(spec)
  return /^(-|$)/.test(command) || (servers.test(command) && !clients.test(command))
}

export function knownOf(spec: ContainerSpec): KnownImage {
  const repository = wellKnownName(spec.Image ?? "")
  const known = images.get(repository)
  if (repository === "influxdb" && isAtLeast(spec.Image ?? "", 2)) return { ...known, data: "/var/lib/influxdb2" }
  if (known === postgres && runsServer(spec)) return { ...known, ...postgresFolder(repository, spec.Image ?? "") }
  if (repository === "mysql" && isAtLeast(spec.Image ?? "", 8) === false && runsServer(spec))
    return { ...known, memory_min: 128 }
  // An agent sends on what it collects.
  if (repository === "prom/prometheus" && /--agent\b|feature=\S*agent/.test(commandOf(spec))) return { ports: [9090] }
  // Each would ask for certificates of its own.
  if (isProxy(spec) && /acme/i.test(commandOf(spec))) return { state: "own" }
  if (known) return runsServer(spec) ? known : {}
  const state = /plugin/.test(repository)
    ? undefined
    : clustered.test(repository)
      ? "replicated"
      : single.test(repository)
        ? "own"
        : undefined
  // Other makers' images of a program need no less memory.
  const program = /^bitnami(?:legacy)?\/(\w+)$/.exec(repository)?.[1] ?? ""
  const { memory_min } = images.get(program) ?? images.get(`apache/${program}`) ?? {}
  return { ...(state && { state }), ...(memory_min && runsServer(spec) && { memory_min }) }
}

/** Version 18 has moved its volume one folder up. Where the tag does not tell the version, either mount counts. */
function postgresFolder(repository: string, image: string): KnownImage {
  const [, major] =
    (repository === "postgres" ? /:(\d+)\b/ : /[:-]pg(\d+)\b|postgis:(\d+)-/)
      .exec(familiarName(image))
      ?.filter(Boolean) ?? []
  if (major === undefined) return { needsExactMount: false }
  return Number(major) >= 18 ? { data: "/var/lib/postgresql" } : {}
}

/** Whether an image is of this version or a later one; "10.4" is the last of its line. Undefined: its tag does not tell. */
export function isAtLeast(image: string, ...version: ReadonlyArray<number>): boolean | undefined {
  const tag = familiarName(image).slice(repositoryOf(image).length)
  if (/^:(latest|stable|mainline|lts|alpine|apache)(-[a-z]+)*$/.test(tag)) return image.includes("@") ? undefined : true
  const parts = /^:v?(\d+(?:\.\d+)*)(-|$)/.exec(tag)?.[1]?.split(".").map(Number)
  if (parts === undefined) return undefined
  const differences = version.map((wanted, i) => (parts[i] ?? Number.POSITIVE_INFINITY) - wanted)
  return (differences.find((difference) => difference !== 0) ?? 0) >= 0
}
