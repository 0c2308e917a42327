import { type Rule, seenIn } from "./rule.ts"

export const hasNoVolume: Rule<string> = {
  id: "has-no-volume",
  page: {
    title: "Data is kept in the container",
    scenario:
      "Nothing is mounted where the image keeps its data. Every new task, after an update or a failure, starts without it.",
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
    if (seen === undefined || unmountedData === undefined || isKeptElsewhere) return undefined
    return { level: "problem", key: "image", outcomes: seen.outcomes, facts: unmountedData }
  },
  endangersData: true,
  words: ({ service, facts }) => ({
    text: `${service} loses its data with every update`,
    detail: `no volume is mounted at ${facts}, where its image keeps them`,
  }),
}
