import { commandOf } from "../../core/model/container-texts.ts"
import { hasUnnamedData } from "../../core/model/data/servers.ts"
import { remedies } from "../../sim/assumptions/remedies.ts"
import { runsServer } from "../stack/known-images.ts"
import type { ServiceProfile } from "../stack/profile.ts"
import { writableMounts } from "../stack/storage.ts"
import { type Draft, edit, namesOf, type Rule, replacement, seenIn, verb } from "./rule.ts"
import { sidesOf } from "./sides.ts"

export const hasNoVolume: Rule<string> = {
  id: "has-no-volume",
  severity: "loses-data",
  page: {
    title: "Data is kept in the container",
    scenario:
      "No named volume is mounted where the image keeps its data. In a swarm every new task starts empty; on one host, `compose down` discards the data. For an anonymous volume, or a store whose folder is unknown, this is a note.",
    remedy: `${remedies["has-no-volume"]} For disposable data, list the service under \`stateless\`.`,
    example: "services: { app: { image: mongo:7 } }",
  },
  find(subject) {
    const { service, file, as } = subject
    const { unmountedData, container, name, mode } = service
    const outcomes = seenIn(subject, ["update"], (_, { release }) => release === "good")?.outcomes
    const { tmpfs, volumes_from } = file.project?.services.get(name) ?? {}
    const isElsewhere =
      container.Env?.some((pair) => /^(GF_DATABASE_(URL|HOST)|N8N_ENCRYPTION_KEY)=/.test(pair)) || tmpfs || volumes_from
    if ((as === "compose" ? mode === "job" : outcomes === undefined) || isElsewhere) return undefined
    if (
      unmountedData &&
      sidesOf(as).guardsStackData &&
      mode === "replicated" &&
      hasUnnamedData(service.spec, unmountedData)
    )
      return undefined
    const found = { key: service.data.length > 0 ? "volumes" : "image", outcomes: outcomes ?? [] }
    if (unmountedData !== undefined)
      return { ...found, level: "problem", facts: unmountedData, proposal: mountAt(service, unmountedData) }
    // On one host, a recreated container gets the anonymous volumes of the last.
    const isAnonymous = as !== "compose" && writableMounts(container, "").some(({ isLost }) => isLost)
    if (isAnonymous && service.state !== "stateless") return { ...found, key: "volumes", level: "note", facts: "" }
    return keepsNothing(service) ? { ...found, level: "note", facts: "" } : undefined
  },
  // If the data folder is known, changes-data reports the loss instead.
  inDeployment: (folder, { as }) =>
    folder === "" && as !== "compose" ? "any data in its container is lost" : undefined,
  endangersData: true,
  settles: "renewing",
  groupBy: (folder) => String(folder === ""),
  words: ({ facts, outcomes }, group) => {
    const when = outcomes?.length ? "with every update" : "at docker compose down"
    return facts === ""
      ? { text: `${namesOf(group)} ${verb(group, "loses", "lose")} any data outside named volumes ${when}` }
      : {
          text: `${namesOf(group)} ${verb(group, "loses its", "lose their")} data ${when}`,
          detail: `no volume is mounted where the image keeps it: ${[...new Set(group.map((one) => one.facts))].join(", ")}`,
        }
  },
}

/** Proposes a volume at `folder`: moves one that is mounted in the wrong place, or adds one. */
function mountAt(service: ServiceProfile, folder: string): Draft | undefined {
  const { name, data, replicas, mode } = service
  if (replicas !== 1 || mode !== "replicated") return undefined
  const caveat = `first copy the data out of ${folder} in the running container: the new one starts with what the volume has`
  const misplaced = data.length === 1 ? data.find(({ target }) => !/backup|dump|import|export/.test(target)) : undefined
  const volume = `${name}-data`
  const edits = misplaced
    ? [replacement(service, "volumes", misplaced.target, folder)]
    : [edit(service, "volumes", [`${volume}:${folder}`]), { path: ["volumes", volume], value: {} }]
  return { edits, caveat }
}

/** Whether a service is a store or queue without a writable volume. A cache counts only if it is configured to save. */
function keepsNothing({ container, known, state, data }: ServiceProfile): boolean {
  const isMeantToKeep =
    known.role === "cache" ? /appendonly"? "?yes/.test(commandOf(container)) : known.role !== "proxy"
  return (
    state === "stateful" &&
    (known.state ?? "none") !== "none" &&
    data.length === 0 &&
    !writableMounts(container, "").some(({ kind }) => kind === "local" || kind === "shared") &&
    runsServer(container) &&
    isMeantToKeep
  )
}
