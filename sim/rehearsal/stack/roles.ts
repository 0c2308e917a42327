// What the names of a service and of its image say of its work. They only ever keep a finding or a proposal back.
import type { ContainerSpec } from "../../../core/model/container-spec.ts"
import { repositoryOf } from "../../machine/engine/image-name.ts"
import { commandOf } from "./known-images.ts"

const anyOf = (words: string): RegExp => new RegExp(`(\\b|_)(${words})(\\b|_|\\d)`, "i")

const oneShot = anyOf(
  "init\\w*|migrat\\w*|setup|seed\\w*|bootstrap|create\\w*|provision\\w*|backup|dump|restore|prune|cleanup|job|collectstatic|flyway|liquibase|certbot|mc",
)
const background = anyOf("\\w*workers?|consumer|celery|sidekiq|horizon|beat|cron\\w*|scheduler|promtail|filebeat")
const singleton = anyOf(
  "beat|cron\\w*|scheduler|\\w*scaler|bot|master|primary|leader|namenode|sentinel|all-in-one|zipkin|mail(hog|pit|dev|catcher)|eureka|hub|vpn|tailscale|wireguard|node.exporter|cadvisor|standalone",
)

const namesOf = (name: string, { Image = "" }: ContainerSpec): string =>
  `${name} ${repositoryOf(Image).split("/").at(-1)}`

/** It does one thing and ends. */
export const isOneShot = (name: string, container: ContainerSpec): boolean => oneShot.test(namesOf(name, container))

/** What comes last counts: many servers migrate first. */
export const isOneShotCommand = (command: string): boolean => oneShot.test(command.split(/&&|;/).at(-1) ?? "")

/** It fetches its work itself, or ends: who starts after it sends it no requests. */
export const takesNoRequests = (name: string, container: ContainerSpec): boolean =>
  isOneShot(name, container) || background.test(namesOf(name, container))

const jvm = anyOf(
  "cassandra|kafka|zookeeper|elasticsearch|opensearch|solr|jenkins|keycloak|tomcat|java|spring\\w*|jdk|jre",
)

/** A JVM that is told to stop ends with 143. */
export const isJvm = (name: string, container: ContainerSpec): boolean =>
  (jvm.test(namesOf(name, container)) && !/exporter|ui\b/.test(namesOf(name, container))) ||
  /^(\S*\/)?java /.test(commandOf(container)) ||
  /\/actuator\//.test(container.Healthcheck?.Test?.join(" ") ?? "") ||
  (container.Env ?? []).some((pair) => /^(SPRING_|JVM_|JAVA_(TOOL_)?OPT)|=jdbc:/.test(pair))

/** PHP behind a web server connects anew for each request: it has nothing that it could end without. */
export const isPhpServer = (name: string, container: ContainerSpec): boolean =>
  commandOf(container) === "" &&
  !takesNoRequests(name, container) &&
  /php|fpm|prestashop|wordpress|drupal|joomla/.test(`${name} ${container.Image}`)

/** A second one would do the work twice, or know half of what the first knows. */
export const isSingleton = (name: string, container: ContainerSpec): boolean => singleton.test(namesOf(name, container))
