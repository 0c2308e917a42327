import { atLeast } from "../../../core/api-version.ts"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { humanDuration } from "../../../core/go/units.ts"
import { familiarName } from "../../../core/image-name.ts"
import { fromRfc3339, type Instant } from "../../../core/instant.ts"
import type { LocalNetwork } from "../../../nodes/api/backend.ts"
import { hasLabels, isOneOf, unknownFilter, valuesOf } from "../../../nodes/manager/controlapi/filters.ts"
import type { Filters } from "../../../nodes/manager/controlapi/request.ts"
import { type SimulatedContainer, wordsOf } from "../engine/containers/container.ts"
import { allPorts, exposedPorts, listedPorts } from "../engine/networks/container-ports.ts"
import { healthSummary } from "./container-inspect.ts"
import { mountPoints } from "./container-mounts.ts"
import { endpoints } from "./container-networks.ts"
import type { LocalEngine } from "./local-engine.ts"

const accepted =
  "ancestor before exited expose health id isolation is-task label name network publish since status volume".split(" ")
const statuses = ["created", "running", "paused", "restarting", "removing", "exited", "dead"]
const healths = ["none", "starting", "healthy", "unhealthy"]

export function containerFilterError(
  filters: Filters,
  containers: ReadonlyArray<SimulatedContainer>,
): ApiError | undefined {
  const unknown = unknownFilter(filters, accepted)
  if (unknown) return unknown
  for (const [key, what, known] of [
    ["status", "state", statuses],
    ["health", "health", healths],
  ] as const) {
    const wrong = valuesOf(filters, key).find((one) => !known.includes(one))
    if (wrong === undefined) continue
    const why = `invalid value for ${what} (${wrong}): must be one of ${known.join(", ")}`
    return apiError(400, `invalid filter '${key}=${wrong}': ${why}`)
  }
  const code = valuesOf(filters, "exited").find((one) => !/^-?\d+$/.test(one))
  if (code !== undefined)
    return apiError(
      400,
      `invalid filter 'exited=${code}': strconv.Atoi: parsing ${JSON.stringify(code)}: invalid syntax`,
    )
  const neighbours = [...valuesOf(filters, "before"), ...valuesOf(filters, "since")]
  const missing = neighbours.find((name) => placeOf(containers, name) < 0)
  return missing === undefined ? undefined : apiError(404, `No such container: ${missing}`)
}

/** The index of the container with this name or ID prefix, in the order of creation. */
const placeOf = (containers: ReadonlyArray<SimulatedContainer>, name: string): number =>
  containers.findIndex((one) => one.Name === name || one.Id.startsWith(name))

/** Whether a container has one of the ports that a filter names, e.g. "80", "80-90/udp". */
function hasPort(ports: ReadonlyArray<string>, wanted: ReadonlyArray<string>): boolean {
  const ranges = wanted.map((text) => /^(\d+)(?:-(\d+))?(?:\/(\w+))?$/.exec(text) ?? [])
  const isIn = (port: string) =>
    ranges.some(([, first, last = first, protocol = "tcp"]) => {
      const [number, own = "tcp"] = port.split("/")
      return Number(number) >= Number(first) && Number(number) <= Number(last) && own === protocol
    })
  return wanted.length === 0 || ports.some(isIn)
}

export function containerMatches(
  container: SimulatedContainer,
  filters: Filters,
  containers: ReadonlyArray<SimulatedContainer>,
): boolean {
  const { Id, Name, Image, Request, State } = container
  const network = (Request.networks ?? [{ id: "bridge", name: "bridge" }]).flatMap(({ id, name }) => [id, name])
  const place = containers.indexOf(container)
  return (
    valuesOf(filters, "before").every((name) => place < placeOf(containers, name)) &&
    valuesOf(filters, "since").every((name) => place > placeOf(containers, name)) &&
    hasPort(exposedPorts(container), valuesOf(filters, "expose")) &&
    hasPort(
      listedPorts(container).map(({ PublicPort, Type }) => `${PublicPort}/${Type}`),
      valuesOf(filters, "publish"),
    ) &&
    (valuesOf(filters, "id").length === 0 || valuesOf(filters, "id").some((id) => Id.startsWith(id))) &&
    (valuesOf(filters, "name").length === 0 || valuesOf(filters, "name").some((name) => nameMatches(Name, name))) &&
    hasLabels(Request.labels, valuesOf(filters, "label")) &&
    isOneOf(State.Status, valuesOf(filters, "status")) &&
    (valuesOf(filters, "exited").length === 0 ||
      (State.Status === "exited" && valuesOf(filters, "exited").includes(String(State.ExitCode)))) &&
    isOneOf(State.Health ?? "none", valuesOf(filters, "health")) &&
    isOneOf(familiarName(Image), valuesOf(filters, "ancestor").map(familiarName)) &&
    anyOf(container.Volumes, valuesOf(filters, "volume")) &&
    anyOf(network, valuesOf(filters, "network")) &&
    valuesOf(filters, "is-task").every((wanted) => (wanted === "true" || wanted === "1") === isTask(container))
  )
}

const isTask = ({ Request }: SimulatedContainer): boolean => "com.docker.swarm.task.id" in Request.labels

const anyOf = (have: ReadonlyArray<string>, wanted: ReadonlyArray<string>): boolean =>
  wanted.length === 0 || wanted.some((one) => have.includes(one))

/**
 * Whether a name matches a filter. Docker treats that as a regular expression, and an invalid one is searched for
 * literally.
 */
function nameMatches(name: string, wanted: string): boolean {
  try {
    const pattern = new RegExp(wanted.slice(0, 200))
    return pattern.test(name) || pattern.test(`/${name}`)
  } catch {
    return name.includes(wanted)
  }
}

/** A line of `docker ps`. */
export function renderListed(
  engine: LocalEngine,
  container: SimulatedContainer,
  around: {
    readonly now: Instant
    readonly networks: ReadonlyArray<LocalNetwork>
    readonly size: boolean
    readonly level: string
  },
): object {
  return {
    Id: container.Id,
    Names: [`/${container.Name}`],
    Image: container.Image,
    ImageID: container.ImageID,
    Command: commandLine(wordsOf(container)),
    Created: Math.floor(fromRfc3339(container.Created) / 1_000),
    Ports: allPorts(container),
    ...(around.size && {
      SizeRw: 0,
      SizeRootFs: engine.images().find(({ Id }) => Id === container.ImageID)?.Size ?? 0,
    }),
    Labels: container.Request.labels,
    State: container.State.Status,
    Status: statusText(container, around.now),
    ...(atLeast(around.level, "1.52") && { Health: healthSummary(container) }),
    HostConfig: { NetworkMode: container.Settings ? container.Settings.HostConfig.NetworkMode || "bridge" : "default" },
    NetworkSettings: { Networks: endpoints(container, around.networks) },
    Mounts: mountPoints(container, engine.volumes()),
  }
}

/** A command as one line, with quotes around words that contain blanks. */
const commandLine = (argv: ReadonlyArray<string>): string =>
  argv.map((word) => (word.includes(" ") ? `'${word}'` : word)).join(" ")

function statusText({ State }: SimulatedContainer, now: Instant): string {
  if (State.Status === "created") return "Created"
  if (State.Status === "exited" || State.Status === "restarting") {
    return `${State.Status === "exited" ? "Exited" : "Restarting"} (${State.ExitCode}) ${humanDuration(now - fromRfc3339(State.FinishedAt))} ago`
  }
  const health =
    State.Health === undefined ? "" : ` (${State.Health === "starting" ? "health: starting" : State.Health})`
  const paused = State.Status === "paused" ? " (Paused)" : ""
  return `Up ${humanDuration(now - fromRfc3339(State.StartedAt))}${paused || health}`
}
