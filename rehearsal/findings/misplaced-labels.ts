import type { ServiceProfile } from "../stack/profile.ts"
import { hasSettingsFile, isTraefik, providersOf } from "../stack/traefik.ts"
import { namesOf, type Rule } from "./rule.ts"

export const misplacedLabels: Rule<{ readonly reader: string; readonly isPublished: boolean }> = {
  id: "misplaced-labels",
  severity: "cannot-work",
  on: "swarm",
  page: {
    title: "Labels are in a place where nothing reads them",
    scenario:
      "`labels` go to containers, and `deploy.labels` to the service. In a swarm, proxies and swarm-cronjob read those of services.",
    remedy: "Move them to `deploy.labels`.",
    example:
      "services: { app: { image: nginx:1.27, labels: [ traefik.http.routers.app.rule=Host(`app.example.com`) ] } }",
  },
  find({ service: { container, spec }, stack }) {
    const [inner, outer] = [container.Labels ?? {}, spec.Labels ?? {}]
    const misplaced = Object.keys(inner).filter((key) => !Object.hasOwn(outer, key) && inner[key] !== "false")
    const [reader] = Object.entries(readers).find(([, label]) => misplaced.some((key) => label.test(key))) ?? []
    // If no label defines a route, the proxy's own files do, and the container labels are harmless leftovers.
    const isStray =
      !misplaced.some((key) => /^traefik\.(?!enable$|docker\.network$)/i.test(key)) &&
      !Object.keys(outer).some((key) => readers.Traefik.test(key))
    const isMeant =
      reader === "Traefik" &&
      (inner["traefik.enable"] === "false" || isStray || stack.some((one) => providersOf(one.container).containers))
    if (reader === undefined || isMeant) return undefined
    return {
      level: "problem",
      key: "labels",
      facts: { reader, isPublished: Boolean(spec.EndpointSpec?.Ports?.length) },
      condition: isReaderKnown(reader, stack)
        ? undefined
        : `unless your ${reader} runs on the same node and is set up to read container labels`,
    }
  },
  groupBy: (facts) => JSON.stringify(facts),
  words: ({ facts: { reader, isPublished } }, group) => ({
    text: `${reader === "swarm-cronjob" ? "nothing starts" : "nobody can reach"} ${namesOf(group)}${reader === "swarm-cronjob" || !isPublished ? "" : " through the proxy"}: ${reader} reads deploy.labels in a swarm, not labels`,
    ...(reader !== "swarm-cronjob" && {
      detail: "a proxy that reads container labels sees only the containers on its own node",
    }),
  }),
}

/**
 * Whether it is certain that `reader` (Traefik, Caddy or swarm-cronjob) ignores container labels. A proxy outside the
 * stack, or with a settings file, may read them. swarm-cronjob never does.
 */
function isReaderKnown(reader: string, stack: ReadonlyArray<ServiceProfile>): boolean {
  if (reader === "Caddy") return stack.some(({ container }) => container.Image?.includes("caddy"))
  if (reader !== "Traefik") return true
  return stack.some(
    ({ container }) => (isTraefik(container) || providersOf(container).services) && !hasSettingsFile(container),
  )
}

const readers = { Traefik: /^traefik\./i, Caddy: /^caddy(_\d+)?(\.|$)/, "swarm-cronjob": /^swarm\.cronjob\./ }
