import { repositoryOf } from "../../core/image-name.ts"
import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { commandOf, isAtLeast } from "../stack/known-images.ts"
import { hasSettingsFile, hasSwarmMode } from "../stack/traefik.ts"
import type { Rule } from "./rule.ts"

/** An option or a program that an image has lost with a version. */
interface Removal {
  readonly repository: string
  readonly since: ReadonlyArray<number>
  readonly key: "command" | "environment" | "healthcheck"
  readonly name: string
  readonly instead: string
  readonly isUsed: (container: ContainerSpec) => boolean
}

/** A check that falls back on something else may pass without the program. */
const probe = (name: string): Pick<Removal, "key" | "name" | "isUsed"> => ({
  key: "healthcheck",
  name,
  isUsed: ({ Healthcheck }) => {
    const command = (Healthcheck?.Test ?? [])
      .slice(1)
      .join(" ")
      .replace(/\|\|\s*exit \d+\s*$/, "")
    return new RegExp(`(^|\\|)\\s*${name}\\s[^|;]*$`).test(command) && !command.includes("||")
  },
})

const removals: ReadonlyArray<Removal> = [
  {
    repository: "traefik",
    since: [2],
    name: "the options of version 1",
    instead: "--providers, --entrypoints.NAME and --certificatesresolvers",
    key: "command",
    isUsed: (container) =>
      /(^|\s)--(docker|web|acme|defaultentrypoints|loglevel)\b/i.test(commandOf(container)) &&
      !hasSettingsFile(container),
  },
  {
    repository: "traefik",
    since: [3],
    name: "providers.docker.swarmMode",
    instead: "providers.swarm",
    key: "command",
    isUsed: (container) => hasSwarmMode(container) && !hasSettingsFile(container),
  },
  {
    repository: "mysql",
    since: [8, 4],
    name: "--default-authentication-plugin",
    instead: "--authentication-policy",
    key: "command",
    isUsed: (container) => /--default[-_]authentication[-_]plugin\b/.test(commandOf(container)),
  },
  {
    repository: "rabbitmq",
    since: [3, 9],
    name: "RABBITMQ_DEFAULT_PASS_FILE",
    instead: "a secret in /etc/rabbitmq/conf.d",
    key: "environment",
    isUsed: ({ Env = [], Command }) =>
      !Command?.length && Env.some((pair) => /^RABBITMQ_DEFAULT_PASS_FILE=./.test(pair)),
  },
  { repository: "mongo", since: [6], ...probe("mongo"), instead: "mongosh" },
  { repository: "mariadb", since: [11], ...probe("mysqladmin"), instead: "mariadb-admin" },
]

export const outdatedSetting: Rule<Pick<Removal, "key" | "name" | "instead"> & { readonly version: string }> = {
  id: "outdated-setting",
  page: {
    title: "The image's version lacks an option or a program that the file names",
    scenario:
      "A server ends at its start when it does not know an option, and a health check whose program is gone never passes. Known are such changes of Traefik, MySQL, MariaDB, MongoDB and RabbitMQ. A tag such as `latest` counts as the newest version.",
    remedy:
      "Use what has taken its place. If a floating tag brought the new version, write the version that runs now as the tag.",
    example: `
services:
  app:
    image: mysql:8.4
    command: --default-authentication-plugin=mysql_native_password
    environment: { MYSQL_ROOT_PASSWORD: example }`,
    atHome: ["docker service logs try_app   # unknown variable"],
  },
  find({ service: { container } }) {
    const { Image = "" } = container
    const removal = removals.find(
      ({ repository, since, isUsed }) =>
        repository === repositoryOf(Image) && isAtLeast(Image, ...since) && isUsed(container),
    )
    if (removal === undefined) return undefined
    const { key, name, instead, repository, since } = removal
    return { level: "problem", key, facts: { key, name, instead, version: `${repository} ${since.join(".")}` } }
  },
  spoilsUpdates: true,
  words: ({ service, facts: { key, name, instead, version } }) => ({
    text: `${service} ${key === "healthcheck" ? "never becomes healthy" : "ends at its start"}: ${version} has dropped ${name}`,
    detail: `instead: ${instead}`,
  }),
}
