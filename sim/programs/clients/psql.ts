import type { CommandLine } from "../../docker/engine/options.ts"
import { userName } from "../../docker/files/users.ts"
import { parseUrl, percentDecoded } from "../../docker/http/url.ts"
import { connectTo } from "../../docker/kernel/connect.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import type { SqlResult } from "../applications/sql/database.ts"
import { initialising } from "../applications/sql/server.ts"
import { noteGap, warn } from "../tools/refusal.ts"
import { fail, hasOption, optionOf, valuesOf } from "../tools/tool.ts"
import { isTerminal, readPassword, unknownServer } from "./prompt.ts"
import { aligned, rowCount, SqlClient } from "./sql-client.ts"

function clientOf(process: Process, line: CommandLine, given: string | undefined): SqlClient {
  const { env } = process
  const url = given?.includes("://") ? parseUrl(given, 5432) : undefined
  // The parameters of a URL are not read.
  if (given?.includes("?")) noteGap(process)

  const [urlUser, urlPassword] = url?.user?.split(":").map(percentDecoded) ?? []
  const place = url?.host || optionOf(line, "h", "host") || env.get("PGHOST") || "/"
  const host = place.replace(/^\/.*/, "localhost")
  const port = url?.port ?? Number(optionOf(line, "p", "port") ?? env.get("PGPORT") ?? 5432)
  const user =
    urlUser ??
    optionOf(line, "U", "username") ??
    line.operands[hasOption(line, "d", "dbname") ? 0 : 1] ??
    env.get("PGUSER") ??
    userName(process.files, process.user.uid)
  const database = (url ? url.path.replace(/^\/|\?.*/g, "") : given) || env.get("PGDATABASE") || user
  // The image trusts connections from its own container.
  const password = /^(localhost$|127\.)/.test(host) ? undefined : (urlPassword ?? env.get("PGPASSWORD") ?? "")
  const client = new SqlClient(process, "postgres", host, port, { user, password, database })
  client.isRefused = initialising.has(process.kernel) && /^(localhost$|127\.)/.test(place)
  return client
}

export function* pgIsReady(process: Process, line: CommandLine): Run<number> {
  const { host, port, isRefused } = clientOf(process, line, optionOf(line, "d", "dbname"))
  const error = isRefused || (yield* connectTo(process, host, port, 3_000)).error
  const target = optionOf(line, "h", "host") ?? host.replace(/^localhost$/, "/var/run/postgresql")
  if (!hasOption(line, "q", "quiet"))
    yield* process.write(`${target}:${port} - ${error ? "no response" : "accepting connections"}\n`)
  return error ? 2 : 0
}

function tableLines(result: SqlResult, line: CommandLine): ReadonlyArray<string> {
  const names = result.columns.map(({ name }) => name)
  const isBare = hasOption(line, "t", "tuples-only")
  const foot = `(${rowCount(result.rows.length)})`
  if (hasOption(line, "A", "no-align"))
    return (isBare ? result.rows : [names, ...result.rows, [foot]]).map((row) => row.join(optionOf(line, "F") ?? "|"))
  const { widths, cells } = aligned(result, "")
  const body = cells.map((row) => ` ${row.join(" | ")}`.replace(/ +$/, ""))
  const head = names.map((name, at) => name.padStart((name.length + (widths[at] ?? 0)) / 2).padEnd(widths[at] ?? 0))
  return isBare
    ? [...body, ""]
    : [` ${head.join(" | ")} `, widths.map((width) => "-".repeat(width + 2)).join("+"), ...body, foot, ""]
}

/** The statement behind a backslash command. */
function metaStatement(text: string): string | undefined {
  const [command = "", name] = text.replace(/;\s*$/, "").trim().split(/\s+/)
  if (/^\\c(onnect)?$/.test(command)) return `\\use "${name}"`
  if (/^\\l(ist)?$/.test(command)) return 'select datname as "Name" from pg_database'
  if (command === "\\du") return 'select rolname as "Role name" from pg_roles'
  if (command === "\\d" && name) return `\\describe ${name}`
  if (/^\\dt?$/.test(command))
    return `select 'public' as "Schema", tablename as "Name", 'table' as "Type" from pg_tables`
  return /^\\(q|(un)?restrict)$/.test(command) ? "" : undefined
}

function* dumpAll(process: Process, client: SqlClient): Run<number> {
  const found = yield* client.query("select datname from pg_database where datname not like 'template_'")
  for (const [name] of found?.results[0]?.rows ?? []) {
    yield* client.query(`\\use "${name}"`)
    yield* process.write(`${name === "postgres" ? "" : `CREATE DATABASE "${name}";\n`}\\connect ${name}\n`)
    yield* client.dump()
  }
  return 0
}

/** Also createdb, dropdb, createuser, pg_dump and pg_dumpall. */
export function* psql(process: Process, line: CommandLine): Run<number> {
  const own = { createdb: "create database", dropdb: "drop database", createuser: "create user" }[process.name]
  const lists = hasOption(line, "l", "list")
  const client = clientOf(
    process,
    line,
    own || lists || process.name === "pg_dumpall" ? "postgres" : (optionOf(line, "d", "dbname") ?? line.operands[0]),
  )
  let greeting = yield* client.query("")
  if (greeting?.error?.code === "28P01" && client.login.password === "" && isTerminal(process, 0)) {
    client.login = {
      ...client.login,
      password: yield* readPassword(process, `Password for user ${client.login.user}: `),
    }
    greeting = yield* client.query("")
  }
  if (greeting === undefined) return yield* unknownServer(process)
  if (greeting.error) {
    const { code, message } = greeting.error
    return yield* fail(
      process,
      `${process.name}: error: connection to server at "${client.host}", port ${client.port} failed: ${code && "FATAL:  "}${message}`,
      2,
    )
  }
  if (process.name.startsWith("pg_dump")) {
    const file = optionOf(line, "f", "file")
    if (file !== undefined) process.setDescriptor(1, process.open(file, "write"))
    return yield* process.name === "pg_dump" ? client.dump() : dumpAll(process, client)
  }

  function* run(text: string, failure: number): Run<number> {
    const sql = text.startsWith("\\") ? metaStatement(text) : text
    // Of the backslash commands, only the plain form of \connect is exact.
    if (sql !== text && !/^\\c(onnect)? +\w+;?\s*$/.test(text)) noteGap(process)
    if (sql === undefined) return yield* fail(process, `not simulated: ${text}`, failure)

    if (/^\\[ld]/.test(text)) warn(process, `the full output of ${text}`)
    const { results = [], error } = (yield* client.query(sql)) ?? {}
    for (const result of results) {
      const { tag, columns } = result
      if (columns.length > 0) yield* process.write([...tableLines(result, line), ""].join("\n"))
      const said =
        tag === "USE"
          ? `You are now connected to database "${client.login.database}" as user "${client.login.user}".`
          : tag
      if (!/^(SELECT|SHOW)/.test(tag) && !own && !hasOption(line, "q", "quiet")) yield* process.write(`${said}\n`)
    }
    return error ? yield* fail(process, `ERROR:  ${error.message}`, error.code ? failure : 2) : 0
  }
  const commands = own ? [`${own} "${line.operands[0]}"`] : lists ? ["\\l"] : valuesOf(line, "c", "command")
  if (own && line.operands.length !== 1) warn(process, "these arguments")
  if (valuesOf(line, "f", "file").length > (commands.length > 0 ? 0 : 1)) warn(process, "-f beside -c or another -f")

  let exitCode = 0
  for (const command of commands) exitCode = yield* run(command, 1)
  if (commands.length > 0) return exitCode
  const path = optionOf(line, "f", "file") ?? "-"
  if (path !== "-") process.setDescriptor(0, process.open(path, "read"))
  const stops = valuesOf(line, "v", "set").some((pair) => /^ON_ERROR_STOP=(1|on)$/.test(pair))
  return yield* client.each(
    (isContinued) => `${client.login.database}${isContinued ? "-" : "="}# `,
    (sql) => run(sql, stops ? 3 : 0),
  )
}
