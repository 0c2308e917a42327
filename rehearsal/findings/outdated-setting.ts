import { checkOf } from "../../core/model/container-texts.ts"
import type { Removal } from "../../sim/docker/images/facts.ts"
import { programsIn, settingsOf } from "../stack/known-images.ts"
import { hasSettingsFile } from "../stack/traefik.ts"
import { namesOf, type Rule, replacement } from "./rule.ts"

export const outdatedSetting: Rule<Omit<Removal, "pattern">> = {
  id: "outdated-setting",
  severity: "cannot-work",
  explainsFailedStart: true,
  page: {
    title: "The image's version has dropped an option or program",
    scenario:
      "A server exits at an unknown option, and a health check without its program never passes. Such changes are known for Traefik, MySQL, MariaDB, MongoDB and RabbitMQ. `latest` counts as the newest version.",
    remedy: "Use its replacement, or pin the old version.",
    example: "services: { app: { image: mysql:8.4, command: --default-authentication-plugin=mysql_native_password } }",
  },
  find({ service }) {
    const { container, known } = service
    // A check with an alternative may pass without its first program.
    const programs = /\|\|(?!\s*exit)/.test(checkOf(container)) ? [] : programsIn(checkOf(container))
    const removal = known.removed?.find(({ key, pattern }) =>
      key === "healthcheck"
        ? programs.some((name) => pattern.test(name))
        : pattern.test(settingsOf(container)) && !hasSettingsFile(container),
    )
    if (removal === undefined) return undefined
    const { pattern: _, ...facts } = removal
    const { key, name, instead } = facts
    const isRenamed = key === "healthcheck" && checkOf(container).split(new RegExp(`\\b${name}\\b`)).length === 2
    return {
      level: "problem",
      key,
      facts,
      proposal: isRenamed ? { edits: [replacement(service, key, name, instead)] } : undefined,
    }
  },
  spoilsUpdates: true,
  words: ({ facts: { key, name, instead, version } }, group) => ({
    text: `${namesOf(group)} cannot ${key === "healthcheck" ? "become healthy" : "start"}: ${version} has dropped ${name}`,
    detail: `use ${instead}`,
  }),
}
