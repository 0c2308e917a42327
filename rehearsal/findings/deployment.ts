// Findings about the step from the deployed version to this one.

import { repositoryOf } from "../../core/image-name.ts"
import { variableOf } from "../../core/model/container-texts.ts"
import { constraintsOf } from "../../scheduler/placement/constraint.ts"
import { tagOf, versionOf } from "../../sim/docker/images/look-up.ts"
import { outcomeOf } from "../outcome.ts"
import type { ServiceProfile } from "../stack/profile.ts"
import { mountName, shownPath } from "../stack/storage.ts"
import { fault, faultRule, type Subject, them } from "./rule.ts"

const deploymentIn = ({ outcomes }: Subject) => outcomes.filter(({ scenario }) => scenario.kind === "deployment")

export const deployRefused = faultRule(
  {
    id: "deploy-refused",
    severity: "cannot-work",
    isOfChange: true,
    page: {
      title: "This deployment is refused",
      scenario:
        "The contents of a config or secret and the mode of a service cannot change. A service that was removed from the file keeps its ports.",
      remedy: "Give the config or secret a new name. Remove the old service first.",
      example: "services: { app: { image: shop/api, deploy: { mode: global } } }",
      before: "services: { app: { image: shop/api } }",
    },
  },
  function* (subject) {
    const outcomes = deploymentIn(subject)
    for (const { what, reason, services, isChangedFile: isFile, isChangedMode } of outcomes[0]?.refusals ?? []) {
      const text = isFile
        ? `the contents of ${what} have changed, and the managers refuse to update it (used by ${them})`
        : `the deployment of ${them} is refused: ${reason}`
      const detail = isFile
        ? `${reason}: give it a new name, or use drydock stack deploy --rotate`
        : isChangedMode
          ? "remove the service first, or give it a new name"
          : undefined
      if (services.includes(subject.service.name))
        yield fault(isFile ? `${what.split(" ")[0]}s` : isChangedMode ? "deploy.mode" : "ports", text, detail, {
          outcomes,
        })
    }
  },
)

export const fixedName = faultRule(
  {
    id: "fixed-name",
    severity: "cannot-work",
    on: "swarm",
    page: {
      title: "A config or secret cannot be updated",
      scenario: "Configs and secrets are immutable. Once its file changes, the next deployment is refused.",
      remedy: "Put a version or checksum into its `name`, or use `drydock stack deploy --rotate`.",
      example: "services: { app: { image: shop/api, configs: [site] } }, configs: { site: { file: ./site.conf } }",
    },
  },
  function* ({ service: { source }, previous }) {
    const [first] = source.fixedNames
    // With a previous version, deploy-refused reports the configs and secrets that have really changed.
    if (first === undefined || previous) return
    const kind = first.slice(0, first.indexOf("."))
    yield fault(
      kind,
      `the ${kind} of ${them} cannot be updated: a deployment is refused`,
      `${kind} are immutable, so each version needs a new name`,
      {
        condition: "if one of their files has changed",
        // Secrets seldom change, so their finding is less severe.
        ...(kind === "secrets" && { severity: "short-outage" }),
      },
    )
  },
)

export const changesData = faultRule(
  {
    id: "changes-data",
    severity: "loses-data",
    isOfChange: true,
    page: {
      title: "This deployment separates a service from its data",
      scenario:
        "A database's major version, volume, data path or node changes, or a container without a volume is replaced.",
      remedy: "Make a backup, and migrate the data before you deploy.",
      example:
        "services: { app: { image: postgres:17, volumes: ['data:/var/lib/postgresql/data'] } }, volumes: { data: {} }",
      before:
        "services: { app: { image: postgres:16, volumes: ['data:/var/lib/postgresql/data'] } }, volumes: { data: {} }",
    },
  },
  function* (subject) {
    const { service, before, file, previous, as } = subject
    if (before === undefined || service.isSaidStateless) return
    const outcomes = deploymentIn(subject)
    const own = outcomes[0] && outcomeOf(outcomes[0], service.name)
    yield* versionChanges(before, service)
    const isStore = Boolean(before.known.data ?? before.known.clientPort)
    for (const old of before.data) {
      const source = shownPath(old.source, previous?.workingDir)
      // Under --like, the deployed path was expanded in another checkout, so only its relative part is compared.
      const isSame = (one: string): boolean =>
        shownPath(one, file.workingDir) === source ||
        (one !== shownPath(one, file.workingDir) &&
          subject.stackName !== undefined &&
          source.endsWith(shownPath(one, file.workingDir).slice(1)))
      const kept = service.data.find((one) => isSame(one.source))
      const other = service.data.find(({ target }) => target === old.target)
      const more = { outcomes, condition: isStore || old.kind !== "folder" ? undefined : "if that folder holds data" }
      if (kept === undefined && other)
        yield fault(
          "volumes",
          `${them} will start without the data in ${mountName(source)}`,
          `${old.target} is now ${mountName(shownPath(other.source, file.workingDir))}: copy the data first`,
          more,
        )
      else if (kept === undefined && !service.container.Mounts?.some(({ Target }) => Target === old.target))
        yield fault(
          "volumes",
          `${them} will start without the data in ${mountName(source)}`,
          "it is no longer mounted",
          more,
        )
      else if (kept && kept.target.replace(/\/$/, "") !== old.target.replace(/\/$/, ""))
        yield fault(
          "volumes",
          `the data path of ${them} changes from ${old.target} to ${kept.target}`,
          "the server may not find its files there, and start empty",
          { ...more, ...(!isStore && { condition: "which matters unless the program expects that" }) },
        )
      else if (kept && kept.driver !== old.driver && subject.stackName === undefined)
        yield fault(
          "volumes",
          `the new driver options of ${mountName(source)} do not apply to ${them}`,
          "a volume that exists keeps its old options until you remove it",
          { level: "note", severity: "cannot-work" },
        )
    }
    const isChanged = (name: string): boolean =>
      variableOf(before.container, name) !== variableOf(service.container, name)
    const { login } = service.known
    if (login === "POSTGRES" && isChanged("PGDATA") && before.data.length > 0)
      yield fault(
        "environment.PGDATA",
        `the data path of ${them} changes with PGDATA, so it starts with an empty database`,
        "move the files first",
        { outcomes },
      )
    const credential = ["USER", "PASSWORD", "ROOT_PASSWORD", "DB", "DATABASE"]
      .map((end) => `${login}_${end}`)
      .find(isChanged)
    if (login && credential && before.data.length > 0)
      yield fault(
        `environment.${credential}`,
        `the new ${credential} has no effect on ${them}: it only applies to an empty data folder`,
        undefined,
        { condition: "so logins fail unless you also change it in the database", severity: "cannot-work" },
      )
    // On one host, a new container inherits the anonymous volumes of the old one.
    if (own?.isReplaced && before.unmountedData && as !== "compose")
      yield fault(
        "image",
        `this deployment deletes the data of ${them}`,
        `it replaces the container, and no volume is mounted at ${before.unmountedData}`,
        { outcomes },
      )
    if (
      own?.data &&
      String(before.spec.TaskTemplate.Placement?.Constraints) !==
        String(service.spec.TaskTemplate.Placement?.Constraints)
    )
      yield fault(
        "deploy.placement",
        `the new constraints move ${them} away from ${mountName(own.data.volume)}`,
        undefined,
        {
          outcomes,
          condition:
            subject.stackName || areExclusive(before, service) ? undefined : "unless the node that has it meets them",
        },
      )
  },
)

/** Whether no node can meet the constraints of both versions. */
const areExclusive = (a: ServiceProfile, b: ServiceProfile): boolean =>
  constraintsOf(a.spec.TaskTemplate).some((old) =>
    constraintsOf(b.spec.TaskTemplate).some(
      ({ key, equal, value }) => key === old.key && (value === old.value ? equal !== old.equal : equal && old.equal),
    ),
  )

function* versionChanges(before: ServiceProfile, { known, container }: ServiceProfile) {
  const [from = "", to = ""] = [before.container.Image, container.Image]
  if (known.formatParts === undefined || before.data.length === 0 || from === to) return
  const [old, next] = [from, to].map(versionOf)
  const text = `the major version of ${them} changes from ${tagOf(from)} to ${tagOf(to)}`
  const detail = known.refusesOldData
    ? "it refuses to start on the old files: dump and restore the data"
    : "it converts or refuses the old files, and a rollback cannot undo that: make a backup"
  // PostgreSQL had two-part major versions before 10, and "8" stands for the newest 8.x.
  const parts = Math.min(
    known.refusesOldData && old?.[0] === 9 ? 2 : known.formatParts,
    old?.length ?? 0,
    next?.length ?? 0,
  )
  if (repositoryOf(from) !== repositoryOf(to))
    yield fault(
      "image",
      `${them} will use the image ${repositoryOf(to)} on data from ${repositoryOf(from)}`,
      undefined,
      { condition: "which fails unless both use the same path and format" },
    )
  if (old === undefined || next === undefined) {
    if (tagOf(from) !== tagOf(to))
      yield fault("image", text, detail, { condition: "unless both tags have the same one" })
  } else if (String(old.slice(0, parts)) !== String(next.slice(0, parts)))
    yield fault("image", text, detail, known.refusesOldData ? { severity: "cannot-work" } : {})
}
