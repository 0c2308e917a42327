// What the names of a service and of its image suggest about its work. They only ever suppress a finding or a proposal.

import { repositoryOf } from "../../core/image-name.ts"
import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { commandOf, programsIn } from "./known-images.ts"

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

/** Whether its names suggest that it does one thing and ends. */
export const isOneShot = (name: string, container: ContainerSpec): boolean => oneShot.test(namesOf(name, container))

/** Whether its name suggests that it prepares something, once. */
export const runsOnce = (name: string): boolean => once.test(spelled(name)) && !background.test(spelled(name))

/** Whether it ends with a command such as `npm run migrate`. */
export const preparesLast = (container: ContainerSpec): boolean =>
  /\b(\w+:)?(migrate|seed|loaddata|collectstatic|upgrade head)\b[^&;]*$/.test(
    commandOf(container).replace(/--\S+/g, ""),
  )

/** Whether its command loops or waits forever. */
export const staysUp = (container: ContainerSpec): boolean =>
  /\b(sleep (inf\w*|\d{3,}|\d+[mhd]|\$)|tail|while (true|:|sleep|\[ 1)|cron\w*)/.test(commandOf(container))

/** Whether its command certainly never ends. A long sleep ends, and so does a loop that can be left. */
export function loopsForever(container: ContainerSpec): boolean {
  const command = commandOf(container)
  const hasEndlessLoop = /\bwhile (true|:|sleep|\[ 1)/.test(command) && !/\b(break|exit)\b/.test(command)
  return hasEndlessLoop || /\b(sleep inf\w*|tail -[fF])|(^|[\s/])crond?(\s|$)/.test(command)
}

/** Whether its names suggest a background worker. */
export const isDaemon = (name: string, container: ContainerSpec): boolean =>
  daemon.test(namesOf(name, container)) ||
  background.test(`${namesOf(name, container)} ${commandOf(container)}`) ||
  /\b(serve\w*|start|watch|listen|[gu]\w*corn)\b/.test(commandOf(container))

/** Whether it seems to be a store, which holds what others have given it. */
export const isStore = (name: string, container: ContainerSpec): boolean =>
  store.test(namesOf(name, container)) || (container.Env ?? []).some((pair) => keepsFile.test(pair))

/** Whether its names are those of an application's own parts. */
export const isApplication = (name: string, container: ContainerSpec): boolean =>
  application.test(namesOf(name, container))

/** Whether its names suggest that a few seconds of downtime are harmless. */
export const mayPause = (name: string, container: ContainerSpec): boolean =>
  trial.test(name) || [collector, background].some((words) => words.test(namesOf(name, container)))

/** Whether it seems to collect data, or to do work that others have queued. */
export const isAgent = (name: string, container: ContainerSpec): boolean =>
  /exporter|cadvisor|visualizer|worker|consumer/.test(namesOf(name, container))

/**
 * Whether it is a web console. A few seconds of downtime are then harmless, and a second replica would not share its
 * sessions.
 */
export const isConsole = (name: string, container: ContainerSpec): boolean => consoles.test(namesOf(name, container))

/** Whether a command line does one thing and ends. Only its last command counts, because many servers migrate first. */
export const isOneShotCommand = (command: string): boolean => oneShot.test(command.split(/&&|;/).at(-1) ?? "")

const client =
  /^(client|curl|wget|grpcurl|httpie|dig|nslookup|ab|wrk|hey|k6|newman|pytest|pgbench|\w+-benchmark|mosquitto_pub|kafka-console-producer)(\.\w+)?$/

/** Whether its name, its image or its last program is that of a client, which sends its requests and exits. */
export function isClient(name: string, container: ContainerSpec): boolean {
  const image = repositoryOf(container.Image ?? "").replace(/.*\//, "")
  const program = programsIn(commandOf(container)).at(-1) ?? ""
  return [name, image, program].some((word) => client.test(word)) && !staysUp(container)
}

/** Whether it fetches its work itself, or ends, so that a service that starts after it sends it no requests. */
export const takesNoRequests = (name: string, container: ContainerSpec): boolean =>
  isOneShot(name, container) || background.test(namesOf(name, container))

const jvm = anyOf(
  "cassandra|kafka|zookeeper|elasticsearch|opensearch|logstash|solr|jenkins|keycloak|tomcat|java|spring\\w*|quarkus|jdk|jre|zipkin|eureka|spark|hadoop|hive|flink|trino|nifi|metabase|graylog|nexus3|activemq|wildfly|pulsar",
)

/** Whether the file shows that it does not end with 0 when it is told to stop. */
export const endsWithError = (name: string, container: ContainerSpec): boolean =>
  isJvm(name, container) || isDeaf(commandOf(container))

/**
 * Whether a command ignores the stop signal as the first process, and gets killed: a shell that runs a list or a loop,
 * or a program that only waits.
 */
const isDeaf = (command: string): boolean =>
  !/\b(trap|exec|tini|dumb-init)\b/.test(command) && /(^|[\s;&])(tail -f|sleep inf\w*)\b|\bdone["'\s]*$/.test(command)

/** Whether it runs on a JVM, which exits with 143. */
export const isJvm = (name: string, container: ContainerSpec): boolean =>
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
 * Whether it seems to be a member of a cluster. Each task then has an identity, which its successor takes over, so the
 * two must not overlap.
 */
export const isClusterMember = (name: string, container: ContainerSpec): boolean =>
  (member.test(namesOf(name, container)) && !/exporter|ui\b/.test(namesOf(name, container))) ||
  (container.Env ?? []).some((pair) => /^\w*(NODE|BROKER|SERVER|MEMBER|MY)_?(ID|NAME)=.*\.Task\.Slot/.test(pair))

/**
 * Whether it seems to be a singleton. A second one would do the work twice, or know only half of what the first knows.
 */
export const isSingleton = (name: string, container: ContainerSpec): boolean => singleton.test(namesOf(name, container))
