import { root } from "../../cli/commands.ts"
import { type Group, isGroup } from "../../cli/table.ts"
import { type AppOptions, ownRoutes } from "../../nodes/api/app.ts"
import * as raftCodec from "../../raft/codec/index.ts"
import * as raft from "../../raft/index.ts"
import * as raftServe from "../../raft/serve/index.ts"
import * as raftSqlite from "../../raft/storage/sqlite.ts"
import * as raftTesting from "../../raft/testing/index.ts"
import * as simAsync from "../../sim/async/index.ts"
import * as chaos from "../../sim/chaos/index.ts"
import { simulatedLocalEngine } from "../../sim/docker/api/simulated.ts"
import * as sim from "../../sim/index.ts"
import * as raftSimulate from "../../sim/state-machine/index.ts"

/** What a release offers to programs and scripts: each name with the names that belong to it. */
export interface Offered {
  /** Exports as `module name`, with their members. */
  readonly library: Names
  /** Commands with their options. */
  readonly commands: Names
  /** Routes of the API: `GET /services/:`. */
  readonly routes: ReadonlyArray<string>
}
export type Names = Readonly<Record<string, ReadonlyArray<string>>>

/** Of this source. */
export const offered = async (): Promise<Offered> => ({
  library: libraryOf({
    sim,
    "sim/async": simAsync,
    chaos,
    "raft/serve": raftServe,
    "raft/simulate": raftSimulate,
    raft,
    "raft/codec": raftCodec,
    "raft/sqlite": raftSqlite,
    "raft/testing": raftTesting,
  }),
  commands: Object.fromEntries(await commandsOf(root, "")),
  routes: routes(),
})

function libraryOf(modules: Readonly<Record<string, object>>): Names {
  const names = Object.entries(modules).flatMap(([module, exported]) =>
    Object.entries(exported).map(([name, value]) => [`${module} ${name}`, membersOf(value)] as const),
  )
  return Object.fromEntries(names)
}

/** Of a class: what its instances have, inherited members included. Of a map, a list and an object: their keys, or their values. */
function membersOf(value: unknown): ReadonlyArray<string> {
  if (typeof value === "function") return prototypeMembers(value.prototype)
  if (value instanceof Map) return [...value.keys()].map(String).sort()
  if (Array.isArray(value)) return value.map(String).sort()
  return typeof value === "object" && value !== null ? Object.keys(value).sort() : []
}

function prototypeMembers(prototype: object | null | undefined): ReadonlyArray<string> {
  const members = new Set<string>()
  for (let at = prototype; at && at !== Object.prototype && at !== Error.prototype; at = Object.getPrototypeOf(at))
    for (const name of Object.getOwnPropertyNames(at)) members.add(name)
  members.delete("constructor")
  return [...members].sort()
}

async function commandsOf(
  group: Group,
  path: string,
): Promise<ReadonlyArray<readonly [string, ReadonlyArray<string>]>> {
  const found = Object.entries(group.commands).map(async ([name, entry]) => {
    const full = `${path} ${name}`.trim()
    if (isGroup(entry)) return [[full, []] as const, ...(await commandsOf(entry, full))]
    const { command } = await entry.load()
    const flags = Object.entries(command.flags).flatMap(([flag, { short }]) => [
      `--${flag}`,
      ...(short === undefined ? [] : [`-${short.replace(/^-/, "")}`]),
    ])
    return [name, ...(entry.aliases ?? [])].map((own) => [`${path} ${own}`.trim(), flags.sort()] as const)
  })
  return (await Promise.all(found)).flat()
}

/** The routes are made, and none is called. */
function routes(): ReadonlyArray<string> {
  const engine = simulatedLocalEngine(undefined as never, undefined as never)
  const nobody = { engine, status: undefined } as unknown as AppOptions["gateway"]
  const options = { gateway: nobody, simulation: {} as AppOptions["simulation"], hosts: [] }
  return ownRoutes(options)
    .map(({ method, path }) => `${method} ${path.replace(/:\w+/g, ":")}`)
    .sort()
}

/** What the previous release had, and this one lacks. */
export const missing = (then: Names, now: Names): ReadonlyArray<string> =>
  Object.entries(then).flatMap(([name, members]) => {
    const present = now[name]
    if (present === undefined) return [name]
    return members.filter((member) => !present.includes(member)).map((member) => `${name}: ${member}`)
  })
