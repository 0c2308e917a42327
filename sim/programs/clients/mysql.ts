import { type CommandLine, parseOptions } from "../../docker/engine/options.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import type { SqlResult } from "../applications/sql/database.ts"
import { checkOptions } from "../tools/known-options.ts"
import { warn } from "../tools/refusal.ts"
import { fail, hasOption, optionOf, valuesOf } from "../tools/tool.ts"
import { isTerminal, readPassword, unknownServer } from "./prompt.ts"
import { aligned, rowCount, SqlClient } from "./sql-client.ts"

function tableLines(process: Process, result: SqlResult, line: CommandLine): ReadonlyArray<string> {
  const head = hasOption(line, "N", "skip-column-names", "s") ? [] : [result.columns.map(({ name }) => name)]
  if (result.rows.length === 0) return []
  if (!hasOption(line, "t", "table") && (!isTerminal(process, 1) || hasOption(line, "B", "batch", "s")))
    return [...head, ...result.rows].map((row) => row.map((cell) => cell ?? "NULL").join("\t"))
  const { widths, cells } = aligned(result, "NULL")
  const rule = `+${widths.map((width) => "-".repeat(width + 2)).join("+")}+`
  const framed = (row: ReadonlyArray<string>) =>
    `| ${row.map((cell, at) => cell.padEnd(widths[at] ?? 0)).join(" | ")} |`
  return [rule, ...head.flatMap((row) => [framed(row), rule]), ...cells.map(framed), rule]
}

function summaryOf({ tag, columns, rows }: SqlResult): string {
  if (columns.length > 0) return rows.length > 0 ? `${rowCount(rows.length)} in set\n` : "Empty set\n"
  return tag === "USE" ? "Database changed" : `Query OK, ${rowCount(Number(/\d*$/.exec(tag)))} affected\n`
}

const valued = [..."hPuDeS", "host", "port", "user", "database", "execute", "protocol", "socket"]

/** mysql, mysqladmin and mysqldump, also by MariaDB's names. */
export function* mysql(process: Process, args: ReadonlyArray<string>): Run<number> {
  const { name, env } = process
  // The password is no word of its own.
  const line = parseOptions(
    args.map((word) => word.replace(/^-p/, "--password=")),
    valued,
  )
  checkOptions(process, line)
  const isAsked = args.includes("-p") || args.includes("--password")
  const isAdmin = name.endsWith("admin")
  const host = optionOf(line, "h", "host") ?? "localhost"
  // "localhost" means the server's Unix socket, whatever its port is.
  const server = process.kernel.processes.find((candidate) => /^(mysqld|mariadbd)$/.test(candidate.name))
  const own = server && host === "localhost" ? process.kernel.serverPorts.get(server.pid) : undefined
  const client = new SqlClient(
    process,
    "mysql",
    host,
    own ?? Number(optionOf(line, "P", "port") ?? env.get("MYSQL_TCP_PORT") ?? 3306),
    {
      user: optionOf(line, "u", "user") ?? "root",
      password: isAsked
        ? yield* readPassword(process, "Enter password: ")
        : (optionOf(line, "password") ?? env.get("MYSQL_PWD") ?? ""),
      database: isAdmin ? "" : (optionOf(line, "D", "database") ?? line.operands[0] ?? ""),
    },
  )
  const greeting = yield* client.query("")
  if (greeting?.error) {
    const { code, message } = greeting.error
    const using = code.startsWith("1045") ? ` (using password: ${client.login.password ? "YES" : "NO"})` : ""
    const why = code
      ? `${message}${using}`
      : `Can't connect to MySQL server on '${client.host}:${client.port}' (${message})`
    if (!isAdmin) return yield* fail(process, `ERROR ${code || "2003 (HY000)"}: ${why}`)
    // A server that refuses the password is alive.
    return yield* fail(
      process,
      `${name}: connect to server at '${client.host}' failed\nerror: '${why}'`,
      code && args.includes("ping") ? 0 : 1,
    )
  }
  if (isAdmin && args.includes("ping")) {
    yield* process.write("mysqld is alive\n")
    return 0
  }
  if (greeting === undefined || isAdmin) return yield* unknownServer(process)
  if (name.endsWith("dump")) return yield* client.dump()

  const given = optionOf(line, "e", "execute")
  if (valuesOf(line, "e", "execute").length > 1) warn(process, "more than one -e")
  const isTyped = given === undefined && isTerminal(process, 0)
  function* run(sql: string): Run<number> {
    const { results = [], error } = (yield* client.query(sql.replace(/^\s*(exit|quit|status)\b/i, ""))) ?? {}
    for (const result of results)
      yield* process.write(
        [...tableLines(process, result, line), ...(isTyped ? [summaryOf(result)] : []), ""].join("\n"),
      )
    const failure = isTyped || hasOption(line, "f", "force") ? 0 : 1
    return error ? yield* fail(process, `ERROR ${error.code || "2013 (HY000)"}: ${error.message}`, failure) : 0
  }
  return yield* given === undefined
    ? client.each((isContinued) => (isContinued ? "    -> " : `${name}> `), run)
    : run(given)
}
