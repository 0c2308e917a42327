// recorded/psql.txt has the real server's answers to wrong syntax.
import fc from "fast-check"
import { expect, test } from "vitest"
import { bytesOf } from "../../core/files/bytes.ts"
import { checkSyntax } from "../../userland/applications/sql/grammar.ts"
import { ByHand } from "../machine/by-hand.ts"

const env = { Env: ["POSTGRES_PASSWORD=x", "PGUSER=postgres", "MYSQL_ROOT_PASSWORD=x"] }
const started = (script: string, image = "postgres:15") =>
  new ByHand().up("it", image, env, { "/docker-entrypoint-initdb.d/a.sql": script })

test.each([
  ["CREATE TABLE users (id INT AUTO_INCREMENT PRIMARY KEY);", 'syntax error at or near "AUTO_INCREMENT"'],
  ["create view v as select 1;\r\ncreate table user (id int);\r\n", 'syntax error at or near "user"'],
  ["create database d;\n\\c d\nUSE d;", 'syntax error at or near "USE"'],
  ["create table t (seen datetime);", 'type "datetime" does not exist'],
  ["create table t (a text); insert into t values ('it's');", 'syntax error at or near "s"'],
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
  "grant all on nosuch to public;",
])("Postgres 15 runs after %j, and says that it was not fully checked", (script) => {
  const host = started(script)
  expect([host.state("it")?.Status, host.log("it")]).toEqual(["running", expect.stringContaining("not simulated")])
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
