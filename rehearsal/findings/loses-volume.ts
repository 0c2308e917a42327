import { joined } from "../../core/counted.ts"
import { mountName } from "../stack/storage.ts"
import { stayWithData } from "./binding.ts"
import { isBoundToGroup, mayMove } from "./conditions.ts"
import { hasNoVolume } from "./has-no-volume.ts"
import { forGood, ifLocal, namesOf, type Rule, type Subject, type Symptom, seenIn, verb } from "./rule.ts"
import { spreadData } from "./spread-data.ts"

export const losesVolume: Rule<string> = {
  id: "loses-volume",
  severity: "loses-data",
  on: "swarm",
  page: {
    title: "A service leaves its data behind",
    scenario:
      "Its node is lost or drained. The task starts on another node with an empty volume of the same name, and looks healthy. This is a note for an external volume, or if a label such as `zone` constrains the service.",
    remedy:
      "Drydock keeps a service with its volume: rehearse that with `--as drydock`. On Docker Swarm, or for a host folder, pin the service to the node that has the data. For a cache, list it under `stateless`.",
    example: "services: { app: { image: mongo:7, volumes: [ data:/data/db ] } }, volumes: { data: {} }",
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
      // A cluster with more than two members copies its data to a new member, so that is only a note.
      level: known.state === "replicated" && replicas > 2 ? "note" : "problem",
      key: "volumes",
      outcomes: seen.outcomes,
      facts: volume,
      proposal: stayWithData(subject, subject.service),
      ...ifLocal(subject.service, volume),
    }
  },
  harm: ({ data }) => (data === undefined ? 0 : forGood),
  // The real scheduler may pick any node, so it does not matter where the task lands in the simulation.
  inDeployment: (volume) => `the new task may start on another node, without ${mountName(volume)}`,
  endangersData: true,
  settles: "moving",
  groupBy: (volume) => String(volume.startsWith("/")),
  words({ facts, isDoubtful }, group) {
    const sources = [...new Set(group.map((one) => one.facts))]
    const names = joined(sources, "and")
    return {
      text: `${namesOf(group)} ${verb(group, "loses its data when its", "lose their data when their")} node is lost or drained${isDoubtful ? ", if a second node meets the constraints" : ""}`,
      detail: facts.startsWith("/")
        ? verb(
            sources,
            `host folder ${names} stays on that node, unless all nodes share it`,
            `host folders ${names} stay on their nodes, unless all nodes share them`,
          )
        : verb(
            sources,
            `volume ${names} stays on that node, and the new task gets an empty one`,
            `volumes ${names} stay on their nodes, and the new tasks get empty ones`,
          ),
    }
  },
}

/** Reports a service that stayed with its data only because no other node has its zone, or a similar label. */
function inGroup(subject: Subject): Symptom<string> | undefined {
  const { service } = subject
  const volume = service.data.find(({ kind }) => kind === "local")?.source
  const isSingle = service.mode === "replicated" && service.replicas === 1
  return volume !== undefined && isSingle && isBoundToGroup(service) && mayMove(subject)
    ? { level: "note", isDoubtful: true, key: "deploy.placement.constraints", facts: volume }
    : undefined
}
