import { readFileSync } from "node:fs"
import fc from "fast-check"
import { expect, test } from "vitest"
import { FileSystem } from "../../../../../sim/docker/files/file-system.ts"
import { FileTree } from "../../../../../sim/docker/files/file-tree.ts"
import { initialise, loginError, runSql, type SqlHost } from "../../../../../sim/programs/applications/sql/database.ts"

const hostWith = (env: Record<string, string> = {}): SqlHost => ({
  files: new FileSystem([{ path: "/", tree: new FileTree() }], () => 0),
  env: new Map(Object.entries(env)),
})

/** Statements, each with what `psql -A -P footer=off -v VERBOSITY=sqlstate -c` printed. */
const recordings = ["postgres-15.txt", "postgres-15-transactions.txt"]
const read = (name: string): string => readFileSync(`test/sim/programs/fixtures/${name}`, "utf8")
const statementsIn = (name: string): ReadonlyArray<string> => read(name).match(/(?<=^> ).*/gm) ?? []
const statements = recordings.flatMap(statementsIn)

test.each(recordings)("the statements of %s give the rows, tags and error codes that PostgreSQL 15 gave", (name) => {
  const [host, connection] = [hostWith(), { user: "postgres" }]
  const lines = statementsIn(name).flatMap((sql) => {
    const { results, error } = runSql(host, "postgres", "postgres", sql, [], connection)
    const printed = results.flatMap(({ tag, columns, rows }) => [
      ...(columns.length > 0 ? [columns.map(({ name }) => name), ...rows].map((row) => row.join("|")) : []),
      ...(tag.startsWith("SELECT") ? [] : [tag]),
    ])
    return [`> ${sql}`, ...printed, ...(error ? [`ERROR:  ${error.code}`] : [])]
  })
  expect(`${lines.join("\n")}\n`).toBe(read(name))
})

test("a statement that lacks some of its words has a result or an error", () => {
  const host = hostWith()
  runSql(host, "postgres", "postgres", statements[0] ?? "")
  const damaged = fc.constantFrom(...statements).chain((sql) => fc.subarray(sql.split(/\b/), { minLength: 1 }))
  const property = fc.property(damaged, (words) => {
    const { results, error } = runSql(host, "postgres", "postgres", `select 1; ${words.join("")}`)
    expect(results.length + (error ? 1 : 0)).toBeGreaterThan(0)
  })
  fc.assert(property, { numRuns: 500 })
})

test("variables and init scripts apply only to an empty data folder", () => {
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

test("the data file has nothing of an open transaction, and all that others wrote meanwhile", () => {
  const [host, leaving] = [hostWith({ MYSQL_DATABASE: "shop" }), {}]
  const run = (sql: string, connection = {}) => runSql(host, "mysql", "shop", sql, [], connection)
  run("create table t (a int)")
  run("set autocommit = 0; insert into t values (1); commit; insert into t values (2)", leaving)
  run("insert into t values (2), (3)")
  expect(run("select a from t").results[0]?.rows.join()).toBe("1,2,3")
})

test("a dump of MySQL may have a table before the one that it refers to", () => {
  const host = hostWith({ MYSQL_DATABASE: "shop" })
  const dump = `/*!40014 SET @OLD_FOREIGN_KEY_CHECKS=@@FOREIGN_KEY_CHECKS, FOREIGN_KEY_CHECKS=0 */;
    CREATE TABLE a (b int, CONSTRAINT k FOREIGN KEY (b) REFERENCES b (id)); INSERT INTO a VALUES (1);
    CREATE TABLE b (id int PRIMARY KEY); INSERT INTO b VALUES (1);
    /*!40014 SET FOREIGN_KEY_CHECKS=@OLD_FOREIGN_KEY_CHECKS */;`
  expect(runSql(host, "mysql", "shop", `${dump} DELETE FROM b`).error?.code).toBe("1451 (23000)")
})

test("Sequelize is told the indexes of a table, and that there are no special types", () => {
  const rowsOf = (dialect: "mysql" | "postgres", sql: string) => {
    const host = hostWith({ MYSQL_DATABASE: "shop", POSTGRES_DB: "shop" })
    return runSql(host, dialect, "shop", `create table a (n int, id int primary key); ${sql}`).results[1]?.rows
  }
  const indexes =
    "SELECT i.relname AS name, ix.indisprimary AS primary FROM pg_class t WHERE t.relname = 'a' ORDER BY 1"
  expect(rowsOf("mysql", "SHOW INDEX FROM `a`")).toEqual([["a", "0", "PRIMARY", "1", "id"]])
  expect(rowsOf("postgres", indexes)).toEqual([expect.arrayContaining(["a_pkey", "t", "2", "{id}"])])
  expect(rowsOf("postgres", "WITH ranges AS (SELECT pg_range.rngtypid FROM pg_range) SELECT 1")).toEqual([])
})

test("two minus signs before a number are no comment in MySQL, and a count is divided by a fraction exactly", () => {
  const host = hostWith({ MYSQL_DATABASE: "shop" })
  const sql =
    "create table t (n int); insert into t values (1), (2), (3); update t set n=n--10 where n=1; select n from t"
  expect(runSql(host, "mysql", "shop", sql).results.at(-1)?.rows.join()).toBe("11,2,3")
  expect(runSql(hostWith(), "postgres", "postgres", "select count(*) / 2.5").results[0]?.rows.join()).toBe(
    "0.40000000000000000000",
  )
})

test.for([
  ["postgres", "select b.id from (select id from b order by id desc limit 1) as b join a on a.id = b.id", "2"],
  ["postgres", "select id from a union select id from b", "1 2"],
  ["postgres", "select id from a union all select id from b", "1 2 1 2"],
  ["postgres", "select id from a union select id from b order by 1 desc limit 1", "2"],
  ["postgres", "select id from a union all select id from b union select 3", "1 2 3"],
  ["postgres", "select id from a union select id from b union all select 1", "1 2 1"],
  ["postgres", "select id from a union select 1, 2", "42601"],
  [
    "postgres",
    "select n / 2 from (select 1 as n union select 2.5) as t",
    "0.50000000000000000000 1.25000000000000000000",
  ],
  ["postgres", "select null as n union select 10 union select 9 order by n", "9 10 "],
  ["postgres", "select pg_try_advisory_lock(1)", "0A000"],
  ["postgres", "select * from current_schema()", "public"],
  [
    "postgres",
    `select table_name from "information_schema"."constraint_column_usage" where constraint_name = 'up'`,
    "a",
  ],
  [
    "postgres",
    "do 'begin create type e as enum(''x''); exception when duplicate_object then null; end'; select 1",
    "1",
  ],
  ["postgres", "do 'begin delete from a; end'", "0A000"],
  [
    "mysql",
    "select REFERENCED_COLUMN_NAME from `INFORMATION_SCHEMA`.`KEY_COLUMN_USAGE` where CONSTRAINT_NAME = 'up'",
    "id",
  ],
  ["mysql", "alter table b change id id bigint not null; show full columns from b", "id,bigint,NO,MUL,,"],
] as const)("%s answers what ORMs ask: %s", ([dialect, sql, answer]) => {
  const tables = `create table a (id int primary key); insert into a values (1), (2);
    create table b (id int, constraint up foreign key (id) references a (id)); insert into b values (1), (2);`
  const { results, error } = runSql(hostWith({ MYSQL_DATABASE: "postgres" }), dialect, "postgres", tables + sql)
  expect(error?.code ?? results.at(-1)?.rows.join(" ")).toBe(answer)
})
