import { readFileSync } from "node:fs"
import fc from "fast-check"
import { expect, test } from "vitest"
import { initialise, loginError, runSql, type SqlHost } from "../../../sim/machine/applications/sql/database.ts"
import { FileSystem } from "../../../sim/machine/files/file-system.ts"
import { FileTree } from "../../../sim/machine/files/file-tree.ts"

const hostWith = (env: Record<string, string> = {}): SqlHost => ({
  files: new FileSystem([{ path: "/", tree: new FileTree() }], () => 0),
  env: new Map(Object.entries(env)),
})

/** Statements, each with what `psql -A -P footer=off -v VERBOSITY=sqlstate -c` printed. */
const recorded = readFileSync("test/sim/machine/fixtures/postgres-15.txt", "utf8")
const statements = recorded.match(/(?<=^> ).*/gm) ?? []

test("statements give the rows, tags and error codes that PostgreSQL 15 gave", () => {
  const host = hostWith()
  const lines = statements.flatMap((sql) => {
    const { results, error } = runSql(host, "postgres", "postgres", sql)
    const printed = results.flatMap(({ tag, columns, rows }) => [
      ...(columns.length > 0 ? [columns.map(({ name }) => name), ...rows].map((row) => row.join("|")) : []),
      ...(tag.startsWith("SELECT") ? [] : [tag]),
    ])
    return [`> ${sql}`, ...printed, ...(error ? [`ERROR:  ${error.code}`] : [])]
  })
  expect(`${lines.join("\n")}\n`).toBe(recorded)
})

test("a statement that lacks some of its words has a result or an error", () => {
  const host = hostWith()
  runSql(host, "postgres", "postgres", statements[0] ?? "")
  const damaged = fc.constantFrom(...statements).chain((sql) => fc.subarray(sql.split(/\b/), { minLength: 1 }))
  const property = fc.property(damaged, (words) => {
    const { results, error } = runSql(host, "postgres", "postgres", `select 1; ${words.join("")}`)
    expect(results.length + (error ? 1 : 0)).toBeGreaterThan(0)
  })
  fc.assert(property, { seed: 1, numRuns: 500 })
})

test("variables and scripts count only for a data folder that is empty", () => {
  const host = hostWith({ MYSQL_ROOT_PASSWORD: "first", MYSQL_DATABASE: "shop" })
  host.files.makeFolder("/docker-entrypoint-initdb.d")
  const script =
    "\xef\xbb\xbfCREATE TABLE `t` (id INT AUTO_INCREMENT, a TEXT, KEY (a)) ENGINE=InnoDB;\r\nCREATE VIEW v;\r\nINSERT INTO t VALUES (5, 'a;b'), (NULL, \"c\");"
  host.files.write("/docker-entrypoint-initdb.d/1.sql", script)
  expect(initialise(host, "mysql")?.at(-1)).toBe("1.sql: ERROR:  not simulated: CREATE VIEW")
  const again = { ...host, env: new Map([["MYSQL_ROOT_PASSWORD", "second"]]) }
  expect(runSql(again, "mysql", "", "SELECT * FROM shop.t").results[0]?.rows).toEqual([
    ["5", "a;b"],
    ["6", "c"],
  ])
  const codes = ["first", "second"].map(
    (password) => loginError(again, "mysql", { user: "root", password, database: "shop" })?.code,
  )
  expect(codes).toEqual([undefined, "1045 (28000)"])
})
