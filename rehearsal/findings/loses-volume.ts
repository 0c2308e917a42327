import { stayWithData } from "./binding.ts"
import { isBoundToGroup, mayMove } from "./conditions.ts"
import { hasNoVolume } from "./has-no-volume.ts"
import { forGood, type Rule, type Subject, type Symptom, seenIn } from "./rule.ts"
import { spreadData } from "./spread-data.ts"

export const losesVolume: Rule<string> = {
  id: "loses-volume",
  page: {
    title: "A service leaves its data behind",
    scenario:
      "Its node is lost or drained. The task starts on another node with a new, empty volume of the same name, and looks healthy. A constraint on a label such as `zone` or `tier` keeps it only as long as one node has that label, which is a note.",
    remedy:
      "First label the node that has the data, then deploy with a constraint on that label. Without the label the service waits; with the label on another node it starts empty. From then on it is down whenever that node is: for a cache, name the service under `stateless` instead.",
    example: `
services:
  app:
    image: postgres:16
    environment: { POSTGRES_PASSWORD: example }
    volumes: ["data:/var/lib/postgresql/data"]
volumes: { data: {} }`,
    atHome: [
      "docker node update --availability drain NODE   # the one that runs the task",
      "docker service logs try_app   # a second database is initialized",
    ],
  },
  find(subject) {
    const { data } = subject.service
    const seen = seenIn(subject, ["node lost", "node drained"], (own) =>
      data.some(({ source }) => source === own.data?.volume),
    )
    const volume = seen?.worst.data?.volume
    if (spreadData.find(subject) || hasNoVolume.find(subject)) return undefined
    if (seen === undefined || volume === undefined) return inGroup(subject)
    const { known, replicas } = subject.service
    return {
      // The other members of a cluster fill a new one.
      level: known.state === "replicated" && replicas > 2 ? "note" : "problem",
      key: "volumes",
      outcomes: seen.outcomes,
      facts: volume,
      proposal: stayWithData(subject, subject.service),
    }
  },
  harm: ({ data }) => (data === undefined ? 0 : forGood),
  endangersData: true,
  settles: "moving",
  words: ({ service, facts: volume, isDoubtful }) => ({
    text: `${service} loses its data when its node is lost or drained${isDoubtful ? ", if a second node meets its constraints" : ""}`,
    detail: volume.startsWith("/")
      ? `folder ${volume} stays there, unless all nodes share it`
      : `volume ${volume} stays there, and ${service} starts with an empty one on another node`,
  }),
}

/** It stayed with its data only because no other node has its zone, or the like. */
function inGroup(subject: Subject): Symptom<string> | undefined {
  const { service } = subject
  const volume = service.data.find(({ kind }) => kind === "local")?.source
  const isSingle = service.mode === "replicated" && service.replicas === 1
  return volume !== undefined && isSingle && isBoundToGroup(service) && mayMove(subject)
    ? { level: "note", isDoubtful: true, key: "deploy.placement.constraints", facts: volume }
    : undefined
}
