// recorded/psql.txt has the real server's answers to wrong syntax.
import fc from "fast-check"
import { expect, test } from "vitest"
import { bytesOf } from "../../../../../core/files/bytes.ts"
import { checkSyntax } from "../../../../../sim/programs/applications/sql/grammar.ts"
import { ByHand } from "../../../docker/by-hand.ts"

const env = { Env: ["POSTGRES_PASSWORD=x", "PGUSER=postgres", "MYSQL_ROOT_PASSWORD=x"] }
const started = (script: string, image = "postgres:15") =>
  new ByHand().up("it", image, env, { "/docker-entrypoint-initdb.d/a.sql": script })

test.each([
  ["CREATE TABLE users (id INT AUTO_INCREMENT PRIMARY KEY);", 'syntax error at or near "AUTO_INCREMENT"'],
  ["create view v as select 1;\r\ncreate table user (id int);\r\n", 'syntax error at or near "user"'],
  ["create database d;\n\\c d\nUSE d;", 'syntax error at or near "USE"'],
  ["create table t (seen datetime);", 'type "datetime" does not exist'],
  ["create table t (a text); insert into t values ('it's');", 'syntax error at or near "s"'],
  ["create user postgres;", 'role "postgres" already exists'],
  ["SET transaction_timeout = 0;", 'unrecognized configuration parameter "transaction_timeout"'],
  ["create table t (a int", "syntax error at end of input"],
])("the init script %j stops Postgres", (script, error) => {
  const host = started(script)
  expect([host.state("it")?.ExitCode, host.log("it")]).toEqual([3, expect.stringContaining(error)])
})

test.each([
  "\\set name app\ncreate database :name;",
  "select :'DBNAME';",
  "select 'create database d'\\gexec",
  "create table t (a text);\ncopy t from stdin with csv;\nsome text\n\\.",
  "create function f() returns int as $BODY1$ begin return 1; end; $BODY1$ language plpgsql;",
  "create function f() returns int begin atomic select 1; end;",
  "create table system_user (id int);",
  "create domain datetime as timestamp; create table t (seen datetime);",
  "create table t (a int); create index on t (nosuch);",
  "create table t (a int); alter table t owner to nosuch;",
  "create database d owner nosuch;",
  "\\connect - postgres\nselect 1;",
  `\\connect -reuse-previous=on "dbname='postgres'"\nselect 1;`,
  "-- cr\xe9\xe9 en Latin-1\nselect 1;\n\\echo done",
  "grant all on nosuch to public;",
])("Postgres 15 runs after %j, and says that it was not fully checked", (script) => {
  const host = started(script)
  expect([host.state("it")?.Status, host.log("it")]).toEqual(["running", expect.stringContaining("not simulated")])
})

test.each([
  ["shop", "shop postgres"],
  ["shop", "'shop';\r"],
  ["my-shop", "my-shop"],
  ["Shop", "Shop"],
  ["my shop", '"my shop"'],
])("an init script connects to %s with the arguments %j", (name, args) => {
  const host = started(`create database "${name}";\n\\c ${args}\ncreate table t (a int);`)
  expect(host.sh("it", `psql -tAd '${name}' -c 'select count(*) from t'`)).toBe("0\n")
})

test.each([
  ["a.sql", "create view totals as select 1;"],
  ["a.sh", "psql -c 'create view totals as select 1'"],
])("a client is told if it misses what %s has skipped, but not for a name of its own", (name, script) => {
  const host = new ByHand().up("it", "postgres:15", env, { [`/docker-entrypoint-initdb.d/${name}`]: script })
  expect(host.sh("it", "psql -c 'select * from totals'")).toContain("not simulated: what an init script does to totals")
  expect(host.sh("it", "psql -c 'select * from total'")).toBe('ERROR:  relation "total" does not exist\n')
})

test("a plain script gets no such notice from Postgres, but does from MySQL, whose grammar is not known", () => {
  expect(started("create database d;").log("it")).not.toContain("not simulated")
  expect(started("create database d;", "mysql").log("it")).toContain("not simulated: a full check of its syntax")
})

test("the place of an error is counted in bytes, whatever was parsed before", () => {
  fc.assert(
    fc.property(fc.string({ unit: "binary" }), (text) => {
      checkSyntax(bytesOf(text), "message", "17")
      const valid = bytesOf(`select '${text.replace(/['\0]/g, "")}'; `)
      expect(checkSyntax(valid, "message", "17")).toEqual({ state: "valid" })
      expect(checkSyntax(`${valid}selec`, "message", "17")).toMatchObject({ state: "invalid", offset: valid.length })
    }),
  )
})

test.each([
  ["deep", `select 1${"+1".repeat(100_000)}`],
  ["long", "select 1;".repeat(100_000)],
])("a statement that is too %s for the parser is unchecked, and the next one is checked again", (_, sql) => {
  expect(checkSyntax(sql, "message", "17").state).toBe("unchecked")
  expect(checkSyntax("selec", "message", "17").state).toBe("invalid")
})

test.each([
  ["create role app; alter role app rename to old; create role app;", "running"],
  ["create role app; alter role app rename to old; create role old;", "exited"],
  ["begin; create role app; rollback; create role app;", "running"],
  ["begin; create role app; commit; create role app;", "exited"],
  ["begin; savepoint s; create role app; rollback to s; create role app; commit;", "running"],
  ["create role app; begin; alter role app rename to old; rollback; create role app;", "exited"],
])("a role's name is taken only while the role has it: after %j, Postgres is %s", (script, status) => {
  expect(started(script).state("it")?.Status).toBe(status)
})
