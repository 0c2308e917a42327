import { consequences as consequencesOfUse, powerOffWarning } from "../../cli/volume/use.ts"
import { differences, irreversible, quorumAfter } from "../../cli/watch/change-lines.ts"
import { type DryRunLine, planLines } from "../../cli/watch/dry-run.ts"
import * as api from "../../client/api/index.ts"
import type { Engine, Query } from "../../client/engine-client.ts"
import { type NodeSpec, nodeName } from "../../core/model/node.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isOn } from "./effects.ts"

/** A request, as POST /drydock/plan takes it. */
export interface Change {
  readonly Method: string
  readonly Path: string
  readonly Query: Query
  readonly Body: unknown
}

type Lines = ReadonlyArray<DryRunLine>

/** Says what a request would do. `names` are the objects in its path. */
type Describe = (engine: Engine, change: Change, ...names: ReadonlyArray<string>) => Lines | Promise<Lines>

const hostOf = async (engine: Engine, id: unknown): Promise<string> =>
  nodeName(await api.inspectNode(engine, String(id)))

const serviceUpdate: Describe = async (engine, { Query, Body }, id = "") => {
  const { Spec, PreviousSpec = Spec } = await api.inspectService(engine, id, { query: { insertDefaults: false } })
  const lines = differences(Spec, Query.rollback === "previous" ? PreviousSpec : (Body as ServiceSpec))
  return lines.length > 0 ? lines : ["The service's spec would stay as it is."]
}

const availabilities = {
  active: "may get new tasks",
  pause: "keeps its tasks, and gets no new ones",
  drain: "loses its tasks, and gets no new ones",
} as const

const nodeUpdate: Describe = async (engine, { Body }, id = "") => {
  const node = await api.inspectNode(engine, id)
  const [host, before, { Role, Availability, Labels = {} }] = [nodeName(node), node.Spec, Body as NodeSpec]
  const lines: Array<DryRunLine> = []
  if (Role !== before.Role) {
    const demotion = { warning: `${host} stops being a manager: it no longer votes or keeps the cluster's state.` }
    lines.push(Role === "worker" ? demotion : `${host} becomes a manager, and gets the cluster's state and secrets.`)
    lines.push(...(await quorumAfter(engine, { id: node.ID, to: Role })))
  }
  if (Availability !== before.Availability) lines.push(`${host} ${availabilities[Availability]}.`)
  for (const name of Object.keys({ ...before.Labels, ...Labels }))
    if (before.Labels[name] !== Labels[name])
      lines.push(`Label ${name}: ${before.Labels[name] ?? "(none)"} -> ${Labels[name] ?? "(none)"}`)
  return lines
}

const dataUse: Describe = async (engine, { Query }, given) => {
  const name = given ?? String(Query.path)
  const host = await hostOf(engine, Query.node)
  const { Volumes, Holders = [] } = await api.listClusterVolumes(engine, { query: { name } })
  const isEmpty = isOn(Query.empty)
  const warnings = [
    ...(isEmpty ? [`this gives up the data of ${name}.`] : []),
    ...Holders.filter(({ IsLost }) => IsLost).map(powerOffWarning),
    ...Volumes.slice(0, 1).flatMap((volume) => consequencesOfUse(volume, host, isEmpty, Date.now())),
  ]
  return [...warnings.map((warning) => ({ warning })), `Services would use ${name} on ${host} from now on.`]
}

const rebalance: Describe = async (engine, { Query }) => {
  const { Moves, Plan } = await api.rebalanceTasks(engine, { query: { ...Query, dryRun: "1" } })
  if (Moves.length === 0) return ["No task would move."]
  const moves = Moves.map(
    ({ Service, Slot, From, To }) => `${Service}.${Slot} would move from ${From}, probably to ${To}.`,
  )
  return [...moves, ...(Plan ? planLines(Plan) : [])]
}

const warn = (warning: string): Lines => [{ warning }]

/** What requests do, by their method and path. */
const descriptions: ReadonlyArray<readonly [form: RegExp, describe: Describe]> = [
  [/^POST \/services\/([^/]+)\/update$/, serviceUpdate],
  [/^POST \/nodes\/([^/]+)\/update$/, nodeUpdate],
  [/^POST \/drydock\/(?:volumes\/([^/]+)|folders)\/use$/, dataUse],
  [/^POST \/drydock\/rebalance$/, rebalance],
  [
    /^POST \/drydock\/volumes\/([^/]+)\/forget$/,
    (_, __, name) =>
      warn(`the cluster forgets where the data of ${name} is, so a service may start on an empty volume.`),
  ],
  [
    /^POST \/drydock\/volumes\/([^/]+)\/cancel$/,
    (_, __, name) => [`The volume ${name} would stay on its present node.`],
  ],
  [
    /^POST \/drydock\/volume-default$/,
    (_, { Query }) => [`Volumes without a label of their own would get the policy ${Query.policy}.`],
  ],
  [
    /^DELETE \/drydock\/nodes\/([^/]+)\/volumes\/([^/]+)$/,
    async (engine, _, id, name) => [
      ...warn(`this deletes the data of ${name} on ${await hostOf(engine, id)}.`),
      irreversible,
    ],
  ],
  [
    /^DELETE \/volumes\/([^/]+)$/,
    (_, __, name) => [...warn(`this deletes the data of ${name} on the manager that answers.`), irreversible],
  ],
  [
    /^DELETE \/nodes\/([^/]+)$/,
    async (engine, _, id) =>
      warn(
        `${await hostOf(engine, id)} must join again to run tasks, and the cluster loses the volumes that only it has.`,
      ),
  ],
  [
    /^DELETE \/(secret|config)s\/[^/]+$/,
    (_, __, kind) => [...warn(`this deletes the ${kind}'s content.`), irreversible],
  ],
  [
    /^DELETE \/containers\/[^/]+$/,
    () => [...warn("this deletes the container, and what it has written."), irreversible],
  ],
  [/^DELETE \/services\/[^/]+$/, () => [irreversible]],
  [
    /^POST \/swarm\/leave$/,
    () =>
      warn(
        "the manager that answers leaves the swarm, and stops its tasks. If it is the last one, the cluster's state is lost.",
      ),
  ],
]

/** What a request would change, in words, besides the tasks that start and stop. Undefined if that is not known. */
export async function consequencesOf(engine: Engine, change: Change): Promise<Lines | undefined> {
  for (const [form, describe] of descriptions) {
    const [line, ...names] = form.exec(`${change.Method} ${change.Path}`) ?? []
    if (line !== undefined) return describe(engine, change, ...names.filter(Boolean).map(decodeURIComponent))
  }
  return undefined
}
