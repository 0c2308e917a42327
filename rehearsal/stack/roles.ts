// Guesses what kind of work a service does, mostly from its name and its image's name.

import { repositoryOf } from "../../core/image-name.ts"
import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { commandOf } from "../../core/model/container-texts.ts"
import { programsIn } from "./known-images.ts"

const anyOf = (words: string): RegExp => new RegExp(`(\\b|_)(${words})(\\b|_|\\d)`, "i")

const preparing =
  "init|migrat\\w*|setup|seed\\w*|bootstrap|upgrader?|loaddata|create\\w*|(run)?once|oneshot|collectstatic|flyway|liquibase"
const once = anyOf(preparing)
/** Matches the names of programs that do one job and exit: setup steps, and repeatable jobs such as backups. */
const oneShot = anyOf(`${preparing}|init\\w+|provision\\w*|backup|dump|restore|prune|cleanup|job|certbot|mc|cli`)
const background = anyOf("\\w*workers?|consumer|celery|sidekiq|horizon|beat|cron\\w*|scheduler|promtail|filebeat")
const singleton = anyOf(
  "beat|cron\\w*|scheduler|\\w*scaler|bot|master|primary|leader|namenode|sentinel|all-in-one|zipkin|mail(hog|pit|dev|catcher)|eureka|hub|vpn|tailscale|wireguard|node.exporter|cadvisor|standalone",
)

/** The names of web consoles for a stack's operators. */
const consoles = anyOf(
  "visualizer|viz|adminer|pgadmin4?|phpmyadmin|mongo-express|redis.?(insight|commander)|dozzle|flower|kafdrop|akhq|kafka.ui|karma|unsee|swagger.ui|swarmpit|portainer|cerebro|kibana",
)
const store =
  /(^|[ _-])(db|database|pg|pgsql|sql|sqlite|etcd|consul|ldap|nats|postgres(ql)?|mysql|mariadb|mongo(db)?|redis|valkey|rabbitmq|broker|kafka|loki|tempo|prometheus|grafana|elasticsearch|minio|pgadmin|keycloak|jaeger|zipkin)(-oss)?[_-]?\d*( |$)/i
/** Settings of a database server, or of a program with a database in a file. */
const keepsFile = /^((MYSQL|MARIADB)_ROOT_PASSWORD|PGDATA|MONGO_INITDB_\w+)=|=.*(sqlite|jdbc:h2:)/i
const daemon = anyOf(
  "\\w*exporter|agent|bot|service|svc|server|api|app|web|backend|frontend|proxy|gateway|daemon|listener|watch\\w*|queue|\\w*scaler|tunnel|cloudflared",
)

/** The names of collectors. Their senders buffer and try again, and whoever polls them only misses one sample. */
const collector = anyOf(
  "\\w*exporter|agent\\d?|otel\\w*|opentelemetry|collector|fluent\\w*|logstash|vector|alloy|telegraf|statsd",
)
const application = anyOf(
  "\\w*api|\\w*app|web|website|site|www|back(end)?|front(end)?|client|ui|server|service|svc|gateway|proxy|nginx|shop|auth\\w*",
)
const trial = anyOf("dev|develop|development|staging|stage|test|sandbox|preview")

/** Spells a name such as "dbMigration" both as it is written and word by word. */
const spelled = (name: string): string => `${name} ${name.replace(/(?<=[A-Za-z])(?=[A-Z][a-z])/g, "-")}`

const namesOf = (name: string, { Image = "" }: ContainerSpec): string =>
  `${spelled(name)} ${repositoryOf(Image).split("/").at(-1)}`

/** Whether the name of a service or its image suggests that it does one job and exits. */
export const isOneShot = (name: string, container: ContainerSpec): boolean => oneShot.test(namesOf(name, container))

/** Whether a service's name suggests a setup step that runs once, such as a migration. */
export const runsOnce = (name: string): boolean => once.test(spelled(name)) && !background.test(spelled(name))

/** Whether a container's command line ends with a setup step such as `npm run migrate`. */
export const preparesLast = (container: ContainerSpec): boolean =>
  /\b(\w+:)?(migrate|seed|loaddata|collectstatic|upgrade head)\b[^&;]*$/.test(
    commandOf(container).replace(/--\S+/g, ""),
  )

/** Whether a container's command seems to keep it running: it loops, sleeps for long, or runs tail or cron. */
export const staysUp = (container: ContainerSpec): boolean =>
  /\b(sleep (inf\w*|\d{3,}|\d+[mhd]|\$)|tail|while (true|:|sleep|\[ 1)|cron\w*)/.test(commandOf(container))

/**
 * Whether a container's command looks endless: an endless loop or sleep, `tail -f`, or cron. A long sleep ends, and so
 * does a loop that can be left.
 */
export function loopsForever(container: ContainerSpec): boolean {
  const command = commandOf(container)
  const hasEndlessLoop = /\bwhile (true|:|sleep|\[ 1)/.test(command) && !/\b(break|exit)\b/.test(command)
  return hasEndlessLoop || /\b(sleep inf\w*|tail -[fF])|(^|[\s/])crond?(\s|$)/.test(command)
}

/** Whether a service's names or command suggest a long-running program: a server, an agent or a background worker. */
export const isDaemon = (name: string, container: ContainerSpec): boolean =>
  daemon.test(namesOf(name, container)) ||
  background.test(`${namesOf(name, container)} ${commandOf(container)}`) ||
  /\b(serve\w*|start|watch|listen|[gu]\w*corn)\b/.test(commandOf(container))

/** Whether a service seems to store data, as a database or queue does, judging by its names and variables. */
export const isStore = (name: string, container: ContainerSpec): boolean =>
  store.test(namesOf(name, container)) || (container.Env ?? []).some((pair) => keepsFile.test(pair))

/** Whether the name of a service or its image is that of an application's own part, such as "api" or "frontend". */
export const isApplication = (name: string, container: ContainerSpec): boolean =>
  application.test(namesOf(name, container))

/**
 * Whether a service's names suggest that a few seconds of downtime are harmless: a test setup, a collector or a worker.
 */
export const mayPause = (name: string, container: ContainerSpec): boolean =>
  trial.test(name) || [collector, background].some((words) => words.test(namesOf(name, container)))

/** Whether a service seems to collect metrics, or to do work that others have queued. */
export const isAgent = (name: string, container: ContainerSpec): boolean =>
  /exporter|cadvisor|visualizer|worker|consumer/.test(namesOf(name, container))

/**
 * Whether a service is a web console. A few seconds of downtime are then harmless, and a second replica would not share
 * its sessions.
 */
export const isConsole = (name: string, container: ContainerSpec): boolean => consoles.test(namesOf(name, container))

/** Whether a command line does one thing and ends. Only its last command counts, because many servers migrate first. */
export const isOneShotCommand = (command: string): boolean => oneShot.test(command.split(/&&|;/).at(-1) ?? "")

const client =
  /^(client|curl|wget|grpcurl|httpie|dig|nslookup|ab|wrk|hey|k6|newman|pytest|pgbench|\w+-benchmark|mosquitto_pub|kafka-console-producer)(\.\w+)?$/

/** Whether a service's name, image or last program is that of a client, which sends its requests and exits. */
export function isClient(name: string, container: ContainerSpec): boolean {
  const image = repositoryOf(container.Image ?? "").replace(/.*\//, "")
  const program = programsIn(commandOf(container)).at(-1) ?? ""
  return [name, image, program].some((word) => client.test(word)) && !staysUp(container)
}

/**
 * Whether a service seems to take no requests, because it is a job or a background worker. A `depends_on` on it is then
 * no call.
 */
export const takesNoRequests = (name: string, container: ContainerSpec): boolean =>
  isOneShot(name, container) || background.test(namesOf(name, container))

const jvm = anyOf(
  "cassandra|kafka|zookeeper|elasticsearch|opensearch|logstash|solr|jenkins|keycloak|tomcat|java|spring\\w*|quarkus|jdk|jre|zipkin|eureka|spark|hadoop|hive|flink|trino|nifi|metabase|graylog|nexus3|activemq|wildfly|pulsar",
)

/** Whether the file shows that a service exits with a code other than 0 when it is told to stop. */
export const endsWithError = (name: string, container: ContainerSpec): boolean =>
  isJvm(name, container) || isDeaf(commandOf(container))

/**
 * Whether a command ignores the stop signal as the first process, and gets killed: a shell that runs a list or a loop,
 * or a program that only waits.
 */
const isDeaf = (command: string): boolean =>
  !/\b(trap|exec|tini|dumb-init)\b/.test(command) && /(^|[\s;&])(tail -f|sleep inf\w*)\b|\bdone["'\s]*$/.test(command)

/** Whether a service seems to run on a JVM, which exits with 143 when it is stopped. */
const isJvm = (name: string, container: ContainerSpec): boolean =>
  (jvm.test(namesOf(name, container)) && !/exporter|ui\b/.test(namesOf(name, container))) ||
  /^(\S*\/)?java /.test(commandOf(container)) ||
  /\/actuator\//.test(container.Healthcheck?.Test?.join(" ") ?? "") ||
  (container.Env ?? []).some((pair) =>
    /^(SPRING|QUARKUS_|JVM_|\w*JAVA_(TOOL_)?OPT|LOGGING_LEVEL_(ORG|COM)_)|=jdbc:/.test(pair),
  )

const member = anyOf(
  "etcd|consul|raft|galera|patroni|repmgr|xtradb|sentinel|zookeeper|hazelcast|emqx|datanode|seaweedfs",
)

/**
 * Whether a service seems to be a member of a cluster. Each task then has an identity, which its successor takes over,
 * so the two must not overlap.
 */
export const isClusterMember = (name: string, container: ContainerSpec): boolean =>
  (member.test(namesOf(name, container)) && !/exporter|ui\b/.test(namesOf(name, container))) ||
  (container.Env ?? []).some((pair) => /^\w*(NODE|BROKER|SERVER|MEMBER|MY)_?(ID|NAME)=.*\.Task\.Slot/.test(pair))

/** Whether a service seems to be a singleton. A second task would do the work twice, or see only half of the state. */
export const isSingleton = (name: string, container: ContainerSpec): boolean => singleton.test(namesOf(name, container))
