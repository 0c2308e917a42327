// How the servers of particular images behave. Callers ask for facts (look-up.ts), not for names.

import { type Millis, seconds } from "../../../core/instant.ts"
import { databaseTable } from "../../../core/model/data/database-table.ts"
import { builtOnPostgres } from "./table.ts"

/** What is known about an image. A fact that is left out is unknown, not false. */
export interface KnownImage {
  /**
   * What state the server keeps. "none": replicas are interchangeable. "own": each has its own data. "replicated":
   * replicas can form a cluster.
   */
  readonly state?: "none" | "own" | "replicated" | undefined
  readonly role?: "proxy" | "cache" | "swarm tool"
  /** The folder with data that must outlive a container. */
  readonly data?: string | undefined
  /**
   * Whether a mount must be exactly at `data`: the image's anonymous volume hides a mount above that folder, and a
   * mount below it is not used.
   */
  readonly needsExactMount?: boolean
  /** Set if the server's config files cannot choose another data folder. */
  readonly hasFixedData?: true
  /** Where a cache or queue saves its contents, if it saves them. */
  readonly savesTo?: RegExp
  /** The server's data folder is named after its hostname, unless one of these variables is set. */
  readonly usesHostname?: RegExp
  /** How many parts of the server's version number determine the format of its files. */
  readonly formatParts?: number
  /** Set if the server refuses files in another format, instead of converting them. */
  readonly refusesOldData?: true
  /** Set if a new version converts the data, and only a backup can undo that. */
  readonly migratesOneWay?: true
  /** All ports that the server listens on by default. */
  readonly ports?: ReadonlyArray<number>
  /** Matches the variables that change the server's port. Without it, any variable may do so. */
  readonly portVariable?: RegExp
  /** The port that clients of a database or queue connect to. */
  readonly clientPort?: number
  /** The port of the server's web page for operators, which clients cannot use. */
  readonly consolePort?: number
  /** The server accepts any client, unless its command or environment matches this pattern. */
  readonly protectedBy?: RegExp
  /** The prefix of the _USER and _PASSWORD variables that the image applies to an empty data folder. */
  readonly login?: string
  /** The variable that names the database which the image creates, without the `login` prefix: "DB" for POSTGRES_DB. */
  readonly database?: string
  /** The user that exists without a _USER variable. */
  readonly superuser?: string
  /**
   * The server exits at its first start unless a variable matches `pattern`. `message` is what it logs then, if that is
   * simulated.
   */
  readonly needs?: { readonly name: string; readonly pattern: RegExp; readonly message?: string }
  /** Set if the server does not respond until it has reached its configured peers. */
  readonly needsPeers?: true
  /** Set if the server resolves the host names in its config file only once, at startup. */
  readonly resolvesOnce?: true
  /** With the image's own settings, the server exits unless it can write to these folders. */
  readonly writesAtStart?: ReadonlyArray<string>
  /** The user that the server runs as, if that is not root. */
  readonly uid?: number
  /**
   * The server's minimum memory in MiB. With less, it is killed at startup or under light load. This is far below what
   * its makers recommend.
   */
  readonly memory_min?: number
  readonly startup_ms?: Millis
  /** Whether the image has its own health check. */
  readonly hasCheck?: boolean | undefined
  /** A command that succeeds whenever the server responds. A rehearsal fills in HOST and LOGIN. */
  readonly check?: string
  /** The image has curl, and its server speaks HTTP on these ports. */
  readonly httpPorts?: ReadonlyArray<number>
  /**
   * The HTTP clients that the image lacks, if table.ts does not know its distribution. Read them with `missingClients`.
   */
  readonly lacks?: ReadonlyArray<string>
  readonly removed?: ReadonlyArray<Removal>
}

/** An option or program that an image dropped in some version. */
export interface Removal {
  readonly version: string
  readonly key: "command" | "environment" | "healthcheck"
  readonly name: string
  readonly instead: string
  readonly pattern: RegExp
}

/** The facts of some images. Every row that matches applies, and later rows override earlier ones. */
export interface Row extends KnownImage {
  /**
   * The images that the row describes: repositories separated by spaces, or a pattern for any publisher's image. Named
   * repositories have no health check, unless a later row says so.
   */
  readonly images: string | RegExp
  readonly since?: ReadonlyArray<number>
  readonly before?: ReadonlyArray<number>
  readonly tag?: RegExp
  readonly command?: RegExp
}

const anyMaker = (names: string): RegExp => new RegExp(`^(?!.*plugin)(.*[/_-])?(${names})$`)
const ofFamily = (families: string): RegExp =>
  anyMaker(
    databaseTable.flatMap(({ family, images }) => (families.split("|").includes(family) ? images : [])).join("|"),
  )
const named = (names: string): RegExp => new RegExp(`(^|/)(${names})$`)
const removal = (version: string, key: Removal["key"], name: string, instead: string, pattern: RegExp): Removal => ({
  version,
  key,
  name,
  instead,
  pattern,
})

const postgres = ["postgres", ...builtOnPostgres].join(" ")
const traefik1 = removal(
  "traefik 2",
  "command",
  "the options of version 1",
  "--providers, --entrypoints.NAME and --certificatesresolvers",
  /(^|\s)--(docker|web|acme|defaultentrypoints|loglevel)\b/i,
)
const traefik2 = removal(
  "traefik 3",
  "command",
  "providers.docker.swarmMode",
  "providers.swarm",
  /providers[._]docker[._]swarmmode/i,
)
const postgresPassword = {
  name: "POSTGRES_PASSWORD",
  pattern: /^POSTGRES_(PASSWORD(_FILE)?\b|HOST_AUTH_METHOD(=trust|=?$))/m,
  message:
    "Error: Database is uninitialized and superuser password is not specified.\n       You must specify POSTGRES_PASSWORD to a non-empty value for the superuser.",
}
const rootPassword = (prefix: string, allowEmpty: string): NonNullable<KnownImage["needs"]> => ({
  name: "MYSQL_ROOT_PASSWORD",
  pattern: new RegExp(`^(MYSQL|${prefix})_(ROOT_PASSWORD|ALLOW_EMPTY(_ROOT)?_PASSWORD|RANDOM_ROOT_PASSWORD)`, "m"),
  message: `[ERROR] [Entrypoint]: Database is uninitialized and password option is not specified\n    You need to specify one of ${prefix}_ROOT_PASSWORD, ${prefix}_${allowEmpty} and ${prefix}_RANDOM_ROOT_PASSWORD`,
})
const both = ["curl", "wget"]

// biome-ignore format: one row for each line
export const factRows: ReadonlyArray<Row> = [
  // These rows apply to any publisher's image.
  ...databaseTable.map(({ images, port, canCluster }): Row => ({ images: anyMaker(images), state: canCluster ? "replicated" : "own", ...(port && { clientPort: port }) })),
  { images: ofFamily("etcd|cockroach|kafka"), needsPeers: true },
  { images: ofFamily("postgres"), formatParts: 1, refusesOldData: true },
  { images: ofFamily("mysql|mongo"), formatParts: 2 },
  { images: ofFamily("redis"), savesTo: /^\/(data|bitnami.*)\/?$/ },
  { images: ofFamily("rabbitmq"), formatParts: 1, savesTo: /^\/(bitnami.*|var\/lib\/rabbitmq)\/?$/ },
  { images: ofFamily("elasticsearch"), formatParts: 1 },
  // Other servers with state. The scheduler does not guard their folders against a second server.
  { images: anyMaker("dragonfly|mosquitto|activemq|openldap|opentsdb|nats-streaming|loki|registry|jenkins|gitea|portainer"), state: "own" },
  { images: anyMaker("scylla|nats|redpanda|consul|vault|alertmanager|galera|patroni|cluster"), state: "replicated" },
  { images: anyMaker("minio"), state: "replicated", needsPeers: true },
  { images: /redis|valkey|keydb|dragonfly|memcached|nats/, role: "cache" },
  { images: named("traefik|caddy|haproxy"), role: "proxy" },
  { images: named("traefik|caddy|haproxy"), command: /acme/i, state: "own" },
  { images: named("swarm-cronjob|shepherd|gantry|visualizer|docker-flow-swarm-listener|swarmpit|swarm-cd"), role: "swarm tool" },
  { images: named("gitlab(-[ce]e)?|gitea|forgejo|nextcloud|ghost|sonarqube|nexus3|keycloak|metabase|n8n|uptime-kuma|immich-server|mattermost-\\w+-edition"), migratesOneWay: true },
  { images: named("nginx(-unprivileged)?|openresty"), resolvesOnce: true },

  // Databases and queues.
  { images: postgres, data: "/var/lib/postgresql/data", ports: [5432], portVariable: /^PGPORT=/, writesAtStart: ["/run/postgresql"], memory_min: 32, startup_ms: seconds(2), login: "POSTGRES", database: "DB", superuser: "postgres" },
  { images: postgres, since: [13], needs: postgresPassword, protectedBy: /^POSTGRES_PASSWORD/m },
  { images: postgres, tag: /(^|pg)\d+\b/, needsExactMount: true },
  { images: postgres, tag: /(^|pg)(1[89]|[2-9]\d)\b/, data: "/var/lib/postgresql" },
  { images: "postgres", since: [18], data: "/var/lib/postgresql", needsExactMount: true },
  { images: "postgres", since: [9, 3], check: "pg_isready HOST LOGIN" },
  { images: "postgis/postgis timescale/timescaledb", check: "pg_isready HOST LOGIN" },
  { images: "mysql mariadb", data: "/var/lib/mysql", needsExactMount: true, ports: [3306], portVariable: /^MYSQL_TCP_PORT=/, login: "MYSQL", database: "DATABASE", superuser: "root" },
  { images: "mysql mariadb", protectedBy: /\n(MYSQL|MARIADB)_ROOT_PASSWORD\w*=.|^(?![\s\S]*ALLOW_EMPTY)/ },
  { images: "mysql", needs: rootPassword("MYSQL", "ALLOW_EMPTY_PASSWORD"), memory_min: 300, startup_ms: seconds(8), check: "mysqladmin HOST ping" },
  { images: "mysql", before: [8], memory_min: 128 },
  { images: "mysql", since: [8, 4], removed: [removal("mysql 8.4", "command", "--default-authentication-plugin", "--authentication-policy", /--default[-_]authentication[-_]plugin\b/)] },
  { images: "mariadb", needs: rootPassword("MARIADB", "ALLOW_EMPTY_ROOT_PASSWORD"), memory_min: 80, startup_ms: seconds(5), formatParts: 1 },
  { images: "mariadb", before: [10, 4, 6], check: "mysqladmin HOST ping" },
  { images: "mariadb", since: [10, 4, 6], check: "mariadb-admin HOST ping" },
  { images: "mariadb", since: [11], removed: [removal("mariadb 11", "healthcheck", "mysqladmin", "mariadb-admin", /^mysql(admin|d|dump)?$/)] },
  { images: "mongo", data: "/data/db", needsExactMount: true, ports: [27017], portVariable: /^$/, memory_min: 100, protectedBy: /^MONGO_INITDB_ROOT|--auth|--keyFile/m },
  { images: "mongo", command: /--shardsvr/, ports: [27018], clientPort: 27018 },
  { images: "mongo", command: /--configsvr/, ports: [27019], clientPort: 27019 },
  { images: "mongo", since: [6], check: "mongosh --quiet --eval 'db.runCommand({ping: 1})'", removed: [removal("mongo 6", "healthcheck", "mongo", "mongosh", /^mongo$/)] },
  { images: "redis valkey/valkey", ports: [6379], portVariable: /^$/, startup_ms: 200, protectedBy: /requirepass|aclfile|--user|\.conf/ },
  { images: "redis", check: "redis-cli ping" },
  { images: "valkey/valkey", check: "valkey-cli ping" },
  { images: "memcached", state: "own", ports: [11211], clientPort: 11211, protectedBy: /(^|\s)(-S|-Y|--auth-file|--enable-sasl)\b/ },
  { images: "rabbitmq", consolePort: 15672, memory_min: 100, startup_ms: seconds(8), usesHostname: /^RABBITMQ_(NODENAME|MNESIA_DIR)=/ },
  { images: "rabbitmq", since: [3, 8], check: "rabbitmq-diagnostics -q ping" },
  { images: "rabbitmq", since: [3, 9], removed: [removal("rabbitmq 3.9", "environment", "RABBITMQ_DEFAULT_PASS_FILE", "a secret in /etc/rabbitmq/conf.d", /^RABBITMQ_DEFAULT_PASS_FILE=./m)] },
  { images: "influxdb", data: "/var/lib/influxdb", formatParts: 1 },
  { images: "influxdb", since: [2], data: "/var/lib/influxdb2" },
  { images: "neo4j", data: "/data", formatParts: 1 },
  { images: "qdrant/qdrant", state: "own", data: "/qdrant/storage", lacks: both },
  { images: "getmeili/meilisearch", data: "/meili_data", formatParts: 2, refusesOldData: true },
  { images: "mssql/server", data: "/var/opt/mssql", memory_min: 1_900, formatParts: 1, uid: 10001, needs: { name: "ACCEPT_EULA", pattern: /^ACCEPT_EULA=/m } },
  { images: "elasticsearch", data: "/usr/share/elasticsearch/data", memory_min: 512, startup_ms: seconds(20), uid: 1000 },
  { images: "elasticsearch", before: [8], protectedBy: /security.enabled=true/ },
  { images: "opensearchproject/opensearch", data: "/usr/share/opensearch/data", memory_min: 512, uid: 1000 },
  { images: "cassandra", data: "/var/lib/cassandra", memory_min: 512, formatParts: 1 },
  { images: "apache/kafka confluentinc/cp-kafka", memory_min: 300 },

  // Applications.
  { images: "nodered/node-red", state: "own", data: "/data", uid: 1000 },
  { images: "kibana", ports: [5601], memory_min: 300 },
  { images: "logstash", memory_min: 400 },
  { images: "wordpress nextcloud", data: "/var/www/html", ports: [80], httpPorts: [80] },
  { images: "ghost", state: "own", data: "/var/lib/ghost/content", ports: [2368], memory_min: 100 },
  { images: "grafana/grafana", state: "own", data: "/var/lib/grafana", ports: [3000], portVariable: /^GF_SERVER_HTTP_PORT=/, uid: 472 },
  { images: "grafana/grafana", since: [10], httpPorts: [3000] },
  { images: "gitea/gitea", since: [1, 17], httpPorts: [3000] },
  { images: "prom/prometheus", data: "/prometheus", hasFixedData: true, ports: [9090], uid: 65534 },
  { images: "prom/prometheus", command: /--agent\b|feature=\S*agent/, state: undefined, data: undefined },
  { images: "bitnami/prometheus", data: "/opt/bitnami/prometheus/data", hasFixedData: true, ports: [9090] },
  { images: "louislam/uptime-kuma", state: "own", data: "/app/data", ports: [3001] },
  { images: "vaultwarden/server", state: "own", data: "/data", ports: [80, 3012] },
  { images: "portainer/portainer-ce portainer/portainer", state: "own", data: "/data", ports: [8000, 9000, 9443] },
  { images: "gitlab/gitlab-ce gitlab/gitlab-ee", state: "own", data: "/var/opt/gitlab", memory_min: 2_000 },
  { images: "jenkins/jenkins", data: "/var/jenkins_home", ports: [8080, 50000], memory_min: 256, uid: 1000 },
  { images: "sonatype/nexus3", state: "own", data: "/nexus-data", memory_min: 1_000, uid: 200 },
  { images: "sonarqube", state: "own", ports: [9000], memory_min: 1_500 },
  { images: "keycloak", ports: [8080, 8443, 9000], memory_min: 300 },
  { images: "adminer", ports: [8080] },
  { images: /^(docker\.n8n\.io\/)?n8nio\/n8n$/, state: "own", data: "/home/node/.n8n", uid: 1000, lacks: ["curl"] },
  { images: /^bitnami(legacy)?\//, uid: 1001 },

  // Web servers. The result page's socket.io sessions need the same replica for each request.
  { images: "nginx httpd traefik/whoami containous/whoami dockersamples/examplevotingapp_vote", state: "none", ports: [80] },
  { images: "dockersamples/examplevotingapp_result", ports: [80] },
  { images: "nginx", startup_ms: 200, writesAtStart: ["/var/cache/nginx", "/run"] },
  { images: "nginx", since: [1, 17, 10], httpPorts: [80, 8080, 443] },
  { images: "nginxinc/nginx-unprivileged", state: "none", ports: [8080], writesAtStart: ["/tmp"] },
  { images: "haproxy", state: "none" },
  { images: "traefik", since: [2], removed: [traefik1] },
  { images: "traefik", since: [3], removed: [traefik1, traefik2] },
  { images: "traefik", since: [2], command: /^(?!.*--(ping|entrypoints\.traefik)\.).*(^|\s)--ping(=true)?(\s|$)/is, check: "traefik healthcheck --ping" },

  // Health checks, and the programs that they need.
  { images: /^(traefik|valkey\/valkey|prom\/.*)$/, lacks: ["curl"] },
  { images: /^(ollama\/ollama|(traefik|containous)\/whoami)$/, lacks: both },
  { images: /^keycloak$/, since: [21], lacks: both },
  { images: /^(percona|mongo-express|eclipse-mosquitto|registry|couchdb|solr|nats|zookeeper|consul|vault|traefik|caddy|varnish|tomcat|php|node|python|ruby|golang|openjdk|eclipse-temurin|alpine|busybox|debian|ubuntu|phpmyadmin|drupal|joomla|matomo|mediawiki|redmine|telegraf|minio\/minio|dpage\/pgadmin4|(prom|grafana|bitnami|portainer|hashicorp)\/.*)$/, hasCheck: false },
  { images: /^minio\/minio$/, tag: /^RELEASE\.201/, hasCheck: undefined },
  { images: named("gitlab-[ce]e|pihole|cadvisor|uptime-kuma|vaultwarden/server|authelia|paperless-ngx|open-webui|localstack|filebrowser|etherpad|graylog|jellyfin/jellyfin|mattermost-\\w+-edition|netdata|node-red|kong|swarmpit"), hasCheck: true },
]
