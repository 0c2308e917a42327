import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import { atLeast } from "../../../core/api-version.ts"
import { apiError } from "../../../core/errors.ts"
import { textOf } from "../../../core/files/bytes.ts"
import { fromRfc3339, type Instant, toRfc3339 } from "../../../core/instant.ts"
import type { Gateway } from "../../../nodes/api/backend.ts"
import { ApiLevel } from "../../../nodes/api/http/protocol-version.ts"
import { json, streamed } from "../../../nodes/api/http/reply.ts"
import { type Call, type Route, route } from "../../../nodes/api/http/route.ts"
import { isUp, type SimulatedContainer, shownCommand } from "../engine/containers/container.ts"
import { findContainer } from "./find.ts"
import type { LocalEngine } from "./local-engine.ts"
import { renderStats, type Sample, sampleEvery_ms, sampleOf } from "./stats.ts"

/** `docker top` and `docker stats`. */
export const processRoutes = (gateway: Gateway, engine: LocalEngine): ReadonlyArray<Route> => [
  route("GET", "/containers/:name/top", (call) =>
    Effect.map(listProcesses(engine, call.param("name"), call.query("ps_args")), (table) => json(table)),
  ),
  route("GET", "/containers/:name/stats", (call) => stats(gateway, engine, call)),
]

export const listProcesses = Effect.fnUntraced(function* (engine: LocalEngine, name: string, psArgs?: string) {
  const container = yield* findContainer(engine, name)
  if (!isUp(container.State)) return yield* Effect.fail(apiError(409, `container ${container.Id} is not running`))
  const table = chosen(processesOf(engine, container), psArgs ?? "")
  if (!table.Titles.includes("PID")) return yield* Effect.fail(apiError(500, "Couldn't find PID field in ps output"))
  return table
})

const columns = ["UID", "PID", "PPID", "C", "STIME", "TTY", "TIME", "CMD"]

interface ProcessTable {
  readonly Titles: ReadonlyArray<string>
  readonly Processes: ReadonlyArray<ReadonlyArray<string>>
}

/** The column and the title for each name of `ps -o`. */
const formats: ReadonlyMap<string, readonly [column: string, title: string]> = new Map([
  ...columns.map((name) => [name.toLowerCase(), [name, name]] as const),
  ...["args", "command", "comm"].map((name) => [name, ["CMD", "COMMAND"]] as const),
  ["user", ["UID", "USER"]],
  ["start", ["STIME", "START"]],
])

/** The columns of `ps aux`. */
const userFormat = "user,pid,%cpu,%mem,vsz,rss,tty,stat,start,time,command"

/** A process table with the columns that `ps -o` or `ps u` selects. Other arguments change nothing. */
function chosen(table: ProcessTable, args: string): ProcessTable {
  const names = (
    /(?:^|\s)-?[a-zA-Z]*o\s*(\S+)/.exec(args)?.[1] ?? (/^(-?aux|[axw]*u)[axwf]*$/.test(args) ? userFormat : undefined)
  )?.split(",")
  if (names === undefined) return table
  const cell = (row: ReadonlyArray<string>, name: string): string => {
    const text = row[columns.indexOf(formats.get(name)?.[0] ?? "")] ?? "-"
    return name === "comm" ? text.replace(/:? .*/s, "").replace(/.*\//, "") : text
  }
  return {
    Titles: names.map((name) => formats.get(name)?.[1] ?? name.toUpperCase()),
    Processes: table.Processes.map((row) => names.map((name) => cell(row, name))),
  }
}

function processesOf(engine: LocalEngine, container: SimulatedContainer): ProcessTable {
  const { Pid, StartedAt } = container.State
  const two = (value: number): string => String(Math.floor(value)).padStart(2, "0")
  const row = (user: string, pid: number, parent: number, started: Instant, cpu_ms: number, command: string) => [
    user,
    String(pid),
    String(parent),
    "0",
    toRfc3339(started).slice(11, 16),
    container.Request.spec.ContainerSpec?.TTY ? "pts/0" : "?",
    [cpu_ms / 3_600_000, (cpu_ms / 60_000) % 60, (cpu_ms / 1_000) % 60].map(two).join(":"),
    command,
  ]
  const processes = engine.kernel(container.Id)?.processes ?? []
  const rows = processes.map(({ user, pid, parent, started, cpu_ms, argv }) =>
    row(
      user.uid === 0 ? "root" : String(user.uid),
      Pid + pid - 1,
      parent ? Pid + parent.pid - 1 : Pid - 1,
      started,
      cpu_ms,
      textOf(argv.join(" ")),
    ),
  )
  const only = row("root", Pid, Pid - 1, fromRfc3339(StartedAt), 0, shownCommand(container).join(" "))
  return { Titles: columns, Processes: rows.length > 0 ? rows : [only] }
}

const stats = Effect.fnUntraced(function* (gateway: Gateway, engine: LocalEngine, call: Call) {
  const { Id } = yield* findContainer(engine, call.param("name"))
  const isOnce = call.query("stream") !== undefined && !call.flag("stream")
  const system = atLeast(yield* ApiLevel, "1.52") && { os_type: "linux" }
  let before: Sample | undefined
  const look = (): Buffer => {
    const container = engine.containers().find((one) => one.Id === Id)
    const sample = container && sampleOf(gateway, engine, container)
    const text = JSON.stringify(container ? { ...renderStats(container, sample, before), ...system } : {})
    before = sample
    return Buffer.from(`${text}\n`)
  }
  if (isOnce) {
    if (!call.flag("one-shot")) {
      look()
      yield* Effect.sleep(sampleEvery_ms)
    }
    return streamed(Stream.make(look()), "application/json")
  }
  const samples = Stream.paginate<boolean, Buffer>(true, (isFirst) =>
    Effect.gen(function* () {
      if (!isFirst) yield* Effect.sleep(sampleEvery_ms)
      const isThere = engine.containers().some((one) => one.Id === Id)
      return [[look()], isThere ? Option.some(false) : Option.none()] as const
    }),
  )
  return streamed(samples, "application/json")
})
