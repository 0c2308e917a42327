import { listed } from "../../core/counted.ts"
import { nodeName } from "../../core/model/node.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { servesOnDownNode } from "../../core/model/task.ts"
import { isToRun } from "../../core/model/task-state.ts"
import { mayHaveTies } from "../../core/model/together.ts"
import type { MoveReason, VolumeRecord } from "../../core/model/volume.ts"
import { commandLine } from "../../core/shell-word.ts"
import { slotKey } from "../../core/store/tables.ts"
import { each, type Work } from "../../core/work.ts"
import { requiredVolumes } from "../../scheduler/data/whereabouts.ts"
import { hostFoldersOf } from "../../scheduler/folders/anchors.ts"
import { showGroups } from "../../scheduler/groups/split.ts"
import { hasDatabase, isLatest, nodeArgument } from "../../scheduler/volumes/advice.ts"
import type { WithoutData } from "../../scheduler/volumes/left-data.ts"
import { candidatesOf } from "../../scheduler/volumes/other-copies.ts"
import { hostOf } from "../../scheduler/volumes/records.ts"
import { reconnectWaitOf } from "../../scheduler/volumes/recovery.ts"
import { dataOfOtherServer, volumeOfOtherReplica } from "../../scheduler/volumes/surplus.ts"
import { acceptsNode, liveUsers, serviceNamed } from "../../scheduler/volumes/users.ts"
import { type ShownVolume, showVolume } from "../../scheduler/volumes/view.ts"
import type { Problem } from "../protocol/problem.ts"
import { type Remedy, repairedBy } from "./commands.ts"
import {
  about,
  type ClusterFacts,
  type Consequence,
  isOpen,
  isOutOfAction,
  named,
  ofService,
  type ProblemOrConsequence,
} from "./facts.ts"
import { recoveryOf, withRecovery } from "./lost-volumes.ts"
import { hostAnswers } from "./nodes.ts"

/** Services that run without their data or have lost it, and moves that are stuck. */
export function* volumeProblems(facts: ClusterFacts): Work<ReadonlyArray<Problem>> {
  const { reader } = facts
  const volumes: Array<ShownVolume> = []
  const records = new Set([...reader.find("volumes", "state", "left"), ...reader.find("volumes", "state", "moving")])
  yield* each(records, (record) => volumes.push(showVolume(reader, record)))

  const idle: Array<Problem> = []
  yield* each(reader.find("volumes", "state", "missing"), (record) => idle.push(...missingWhileIdle(facts, record)))

  const others = volumes.flatMap((volume) => [
    ...(volume.WithoutData ?? []).map((left) => leftData(facts, volume.Name, left)),
    ...stuckMove(volume, reader.get("volumes", volume.Name)),
  ])
  return [...idle, ...others]
}

/**
 * The problem of a missing volume that no task waits for. A job between its runs, or a stopped service, has no task
 * that would report it.
 */
function missingWhileIdle(facts: ClusterFacts, record: VolumeRecord): ReadonlyArray<Problem> {
  const users = liveUsers(facts.reader, record)
  const [first] = users
  if (
    first === undefined ||
    record.NewBy ||
    record.Import ||
    users.some(({ tasks }) => tasks.some(({ DesiredState }) => isToRun(DesiredState)))
  )
    return []
  const Services = users.map(({ user }) => user.Service)
  const [state] = homeStateOf(facts, record)
  const Cause = `${listed(Services)} cannot start without volume ${record.ID}, ${state}`
  return [{ ...homeless(facts, first.service, record), Cause, Services }]
}

/** The services that have started elsewhere without their data on a lost node, as consequences of that node's loss. */
export const dataOnLostNodes = (facts: ClusterFacts): ReadonlyArray<Consequence> =>
  facts.reader.find("volumes", "state", "left").flatMap(({ ID, Users }) =>
    Users.flatMap(({ Service, DataOn }) => {
      if (DataOn === undefined || !isOutOfAction(facts, DataOn) || !serviceNamed(facts.reader, Service)) return []
      return { nodeId: DataOn, service: Service, text: `it has the data of ${Service}, in volume ${ID}` }
    }),
  )

/** For each reason of a move: the alternative with which the volume stays on its node. */
const staying: Readonly<Record<MoveReason, (host: string) => string>> = {
  drain: (host) => `. Or make ${host} active again`,
  constraints: (host) => `. Or let its constraints allow ${host} again`,
  resources: (host) => `. Or lower deploy.resources.reservations to what ${host} can hold`,
  request: () => "",
}

function stuckMove(
  { Name, Move, Status, Services }: ShownVolume,
  record: VolumeRecord | undefined,
): ReadonlyArray<Problem> {
  if (!Move || !(Move.IsStuck || (Move.State === "waiting" && Move.Failures > 0))) return []
  // What keeps the volume from moving now matters more than why an earlier attempt has failed.
  const obstacle = Move.State === "waiting" && Move.Error && !record?.Move?.IsHalted ? record?.Stuck : undefined
  return [
    {
      ...about("volume", named("volume", Name), "move"),
      Cause: `volume ${Name} cannot leave ${Move.From}: ${obstacle ?? Status}`,
      Evidence: [
        ...(obstacle ? [`the last attempt to move it failed: ${Move.Error}`] : []),
        `keep ${Move.From} running, because it has the data`,
      ],
      Services,
      Advice: `provide another node that suits the service and has enough space${staying[record?.Move?.Reason ?? "request"](Move.From)}`,
    },
  ]
}

function leftData(facts: ClusterFacts, volume: string, { Service, Node, DataOn }: WithoutData): Problem {
  const { reader } = facts
  const service = serviceNamed(reader, Service)
  const user = reader.get("volumes", volume)?.Users.find((other) => other.Service === Service && other.DataOn)
  const holder = reader.get("nodes", user?.DataOn ?? "")

  const wayBack = (): Remedy => {
    const advice = `return to the data on ${DataOn}, without later writes: those stay on ${Node}, and are not merged`
    if (facts.listed || service === undefined) return { Advice: advice }
    if (holder === undefined)
      return { Advice: "join the host that has the data again. Or restore a backup, without later writes" }
    if (!acceptsNode(service, holder))
      return { Advice: `let the constraints of ${Service} allow ${DataOn}. Then ${advice}` }
    if (isOutOfAction(facts, holder.ID)) return { Advice: `bring ${DataOn} back. Then ${advice}` }
    if (!isOpen(facts, holder)) return { Advice: `make ${DataOn} active. Then ${advice}` }
    return repairedBy(advice, { Type: "use-volume", Volume: volume, Node: nodeArgument(reader, holder.ID) })
  }

  // The command that returns to the data is named even while it cannot work, so that the last resort is never the only
  // command.
  const remedy = wayBack()
  const isKnown = holder !== undefined || reader.find("nodes", "name", DataOn).length > 0
  const command = commandLine(["volume", "use"], volume, holder ? nodeArgument(reader, holder.ID) : DataOn)
  const later = isKnown && !remedy.Repair ? [`once ${DataOn} can run it, this returns to the data: ${command}`] : []

  return {
    ...about("volume", named("volume", volume), Service),
    Services: [Service],
    Cause: `${Service} runs without its data: volume ${volume} is on ${DataOn}, not ${Node}`,
    Evidence: [`it reads and writes another volume of that name on ${Node}`, ...later],
    ...remedy,
    LastResort: {
      Command: commandLine(["volume", "use"], volume, user?.Node ? nodeArgument(reader, user.Node) : Node),
      Loses: `the data on ${DataOn}`,
    },
  }
}

/**
 * Why a task waits for its volumes. Undefined if the volumes are in order, and it is their node that does not accept
 * the task.
 */
export function examineVolumeWait(
  facts: ClusterFacts,
  service: Service,
  task: Task,
): ReadonlyArray<ProblemOrConsequence> | undefined {
  const { reader } = facts
  const { Name } = service.Spec
  const own = (Cause: string, Advice: string): ReadonlyArray<Problem> => [
    { ...about("volume", ofService(service)), Cause, Advice },
  ]
  if (facts.listed) return own(`${Name} is ${task.Status.Err}`, "make the node with its data available")
  // A setting that lets further replicas run would start them on empty data, under the same name.
  const scaleBack = `run one replica: ${commandLine(["service", "scale"], `${Name}=1`)}`
  const taken = volumeOfOtherReplica(reader, task)
  if (taken) {
    const [folder] = hostFoldersOf(reader, [taken])
    const constraint = `node.hostname==${hostOf(reader, taken.Home)}`
    const mayShare = folder && taken.Home && !hasDatabase(reader, taken)
    const sharing = mayShare ? `. If replicas can share ${folder.path}, add the constraint ${constraint}` : ""
    return own(`${Name} has several replicas, but only one may write to its volume`, scaleBack + sharing)
  }
  const data = dataOfOtherServer(reader, task)
  if (data) return own(`${Name} has several replicas, but only one has its data in ${data}`, scaleBack)

  const records = requiredVolumes(reader, task)
  for (const record of records) {
    const { ID, Home = "", Fixed, Missing, NewBy, Move, Import, Unconfirmed, Doubt } = record
    const nodeId = Import?.To ?? Home
    const exists = reader.get("nodes", nodeId) !== undefined
    if (Fixed && exists && isOutOfAction(facts, nodeId)) {
      const isServed = reader.find("tasks", "slot", slotKey(task)).some(servesOnDownNode) && hostAnswers(facts, nodeId)
      const state = isServed ? "cannot move without" : "waits for"
      const text = `${Name} ${state} its volume ${ID}, which is on ${hostOf(reader, nodeId)}`
      const others = records.filter((other) => other !== record && other.Home === nodeId).map((other) => other.ID)
      return [{ nodeId, service: Name, text, recovery: recoveryOf(facts, service, record, others) }]
    }
    // A wait for a move, an import, a new volume, a confirmation or reconnecting nodes ends by itself, and is no
    // problem.
    if (Move || Import || (Missing && NewBy) || (Unconfirmed && !Doubt) || (!Fixed && reconnectWaitOf(reader)))
      return []
    if (!Fixed || !exists || Missing || Unconfirmed) return [homeless(facts, service, record)]
  }

  if (new Set(records.map(({ Home }) => Home)).size < 2) return undefined
  const places = listed(records.map(({ ID, Home }) => `${ID} on ${hostOf(reader, Home)}`))
  return own(`the volumes of ${Name} are on different nodes: ${places}`, "move them to one node")
}

function homeless(facts: ClusterFacts, service: Service, record: VolumeRecord): Problem {
  const { reader } = facts
  const { ID, Doubt, Fixed } = record
  const copies = candidatesOf(reader, record)
  const [state, Advice] = homeStateOf(facts, record)
  const problem: Problem = {
    ...about("volume", named("volume", ID)),
    Cause: `${service.Spec.Name} waits for its volume ${ID}, ${state}`,
    Evidence: [
      ...(Doubt ? [Doubt.Found] : []),
      ...copies.flatMap(({ copy }) => (copy ? `${hostOf(reader, copy.Node)} has a copy as of ${copy.AsOf}` : [])),
    ],
    Services: [service.Spec.Name],
    Advice,
  }

  // A repair is offered only for the very copy that was last used, as on a host that has joined again. The copy that
  // the source of a move has kept is always older.
  const [newest] = copies
  const node = reader.get("nodes", newest?.nodeId ?? "")
  const isSame = Fixed && !Doubt && newest?.copy?.Kind !== "kept" && newest !== undefined && isLatest(record, newest)
  if (isSame && node && isOpen(facts, node) && acceptsNode(service, node)) {
    const action = { Type: "use-volume", Volume: ID, Node: nodeArgument(reader, node.ID) } as const
    return { ...problem, ...repairedBy(`use the copy on ${nodeName(node)}, which is the latest`, action) }
  }
  return { ...problem, ...withRecovery(Advice, recoveryOf(facts, service, record)) }
}

/** The state of a volume without a usable home, and how to get its data back unharmed. */
function homeStateOf({ reader }: ClusterFacts, record: VolumeRecord): readonly [state: string, advice: string] {
  const { Home = "", Fixed, Unconfirmed, Older } = record
  const home = reader.get("nodes", Home)
  if (Unconfirmed || !Fixed) {
    const areAllUp = [...reader.all("nodes")].every(({ Status }) => Status.State === "ready")
    const choose =
      candidatesOf(reader, record).length > 0 ? "compare the copies and choose one" : "look for the disk with the data"
    return [
      "and the managers cannot tell which copy is the data",
      areAllUp ? choose : `start the nodes that are down. Or ${choose}`,
    ]
  }
  if (home === undefined)
    return ["which is on a removed node", "join that host again. Then choose its copy, as 'drydock why' will show"]
  return [
    `which is ${Older ? "outdated" : "missing"} on ${nodeName(home)}`,
    `check that the right disk is mounted on ${nodeName(home)}`,
  ]
}

/** Warnings about services that share data or a socket, but run on different nodes. */
export function* splitGroups({ reader, listed: isPartial }: ClusterFacts): Work<ReadonlyArray<Problem>> {
  if (isPartial) return []
  const problems: Array<Problem> = []
  const seen = new Set<string>()
  yield* each(reader.all("services"), (service) => {
    const { Spec } = service
    // Most services are tied to nothing, and need no graph.
    const mayBeInGroup = mayHaveTies(Spec) || reader.find("volumes", "service", Spec.Name).length > 0
    if (!mayBeInGroup || seen.has(Spec.Name)) return
    for (const { Services, Split, Commands = [] } of showGroups(reader, [service])) {
      for (const name of Services) seen.add(name)
      if (Split === undefined) continue
      const heading = about("placement", ofService(service), "group")
      problems.push({
        ...heading,
        Level: "warning",
        Services,
        Cause: `${listed(Services)} do not run together`,
        ...uniting(Split, Commands),
      })
    }
  })
  return problems
}

/** The evidence and advice for a split group. `split` describes it, and ends with the commands if there are any. */
function uniting(split: string, commands: ReadonlyArray<string>): Pick<Problem, "Evidence" | "Advice"> {
  if (commands.length === 0) return { Evidence: [split], Advice: "let them all run on the node that has their data" }
  return {
    Evidence: [split.replace(/\. To unite them, run .*'/, "")],
    Advice: `unite them with ${commands.map((command) => `'${command}'`).join(". Then run ")}`,
  }
}
