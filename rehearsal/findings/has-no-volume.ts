import { commandOf, isProxy, runsServer } from "../stack/known-images.ts"
import type { ServiceProfile } from "../stack/profile.ts"
import { type Rule, seenIn } from "./rule.ts"

export const hasNoVolume: Rule<string> = {
  id: "has-no-volume",
  page: {
    title: "Data is kept in the container",
    scenario:
      "Nothing is mounted where the image keeps its data. Every new task, after an update or a failure, starts without it. For a queue or store whose folder is not known, this is a note.",
    remedy:
      "Copy the data out of the running container, then mount a named volume: that deployment is an update, too. If the data is not worth keeping, name the service under `stateless`.",
    example: `
services:
  app:
    image: postgres:16
    environment: { POSTGRES_PASSWORD: example }`,
    atHome: [
      "docker service update --detach --force try_app",
      "docker service logs try_app   # a second database is initialized",
    ],
  },
  find(subject) {
    const { unmountedData, container } = subject.service
    const seen = seenIn(subject, ["update"], (_, { release }) => release === "good")
    const isKeptElsewhere = container.Env?.some((pair) => /^GF_DATABASE_(URL|HOST)=/.test(pair))
    if (seen === undefined || isKeptElsewhere) return undefined
    if (unmountedData === undefined)
      return keepsNothing(subject.service)
        ? { level: "note", key: "image", outcomes: seen.outcomes, facts: "" }
        : undefined
    return { level: "problem", key: "image", outcomes: seen.outcomes, facts: unmountedData }
  },
  endangersData: true,
  settles: "renewing",
  words: ({ service, facts }) =>
    facts === ""
      ? {
          text: `${service} starts empty after every update, unless it keeps its data elsewhere`,
          detail: "it has no volume",
        }
      : {
          text: `${service} loses its data with every update`,
          detail: `no volume is mounted at ${facts}, where its image keeps them`,
        },
}

/** A store or queue without any volume. Those that are caches more often than not count when they are told to save. */
function keepsNothing({ container, known, state, data }: ServiceProfile): boolean {
  const isCache = /redis|valkey|dragonfly|memcached|nats/.test(container.Image ?? "")
  const isMeantToKeep = isCache ? /appendonly"? "?yes/.test(commandOf(container)) : !isProxy(container)
  return (
    state === "stateful" &&
    (known.state ?? "none") !== "none" &&
    data.length === 0 &&
    runsServer(container) &&
    isMeantToKeep
  )
}
