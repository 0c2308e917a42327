import { expect, test } from "vitest"
import { ByHand } from "../../../docker/by-hand.ts"

/** What a command prints in a container beside a database. */
function beside(server: string, variable: string, image: string, command: string, script: string): string {
  const engine = new ByHand().up("db", server, { Env: [`${variable}=secret`] })
  const HostConfig = { ExtraHosts: [`db:${engine.state("db")?.Addresses?.[0]?.IPAddress}`] }
  return engine
    .up("app", image, { Cmd: ["sleep", "inf"], WorkingDir: "/app", HostConfig }, { "/app/main": script })
    .sh("app", command)
}

test("an advisory lock of PostgreSQL keeps others out until it is given up, its transaction ends or its client goes", () => {
  const script = `const { Client } = require("pg")
    const [a, b] = [1, 2].map(() => new Client("postgres://postgres:secret@db/postgres"))
    const ask = (client, call, ...values) =>
      client.query("select " + call + " as it", values).then(({ rows }) => rows[0].it, ({ code }) => code)
    async function waits(query, word, release) {
      const waiting = query.then(() => console.log("got it"))
      await new Promise((done) => setTimeout(done, 100))
      console.log(word)
      await Promise.all([release(), waiting])
    }
    (async () => {
      await Promise.all([a.connect(), b.connect()])
      await a.query("select pg_advisory_lock(1); select pg_advisory_lock(1); create table t (n int)")
      console.log(await ask(b, "pg_try_advisory_lock(1)"), await ask(b, "pg_advisory_unlock(1)"), await ask(a, "pg_advisory_unlock(1)"))
      await waits(ask(b, "pg_advisory_lock($1)", 1), "unlock", () => ask(a, "pg_advisory_unlock(1)"))
      await a.query("begin; select pg_advisory_xact_lock(2)")
      await waits(b.query("insert into t values (1); select pg_advisory_lock(2); insert into t values (2)"), "commit", () => a.query("commit"))
      console.log(await ask(a, "(select count(*) from t)"), await ask(a, "pg_try_advisory_lock(3)"))
      await waits(ask(b, "pg_advisory_lock(3)"), "end", async () => {
        console.log(await ask(a, "pg_advisory_lock(1)"))
        await a.end()
      })
      await b.end()
    })()`
  expect(beside("postgres", "POSTGRES_PASSWORD", "node", "npm i pg > /dev/null 2>&1; node main", script)).toBe(
    "false false true\nunlock\ngot it\ncommit\ngot it\n2 true\nend\n40P01\ngot it\n",
  )
})

test("MySQL's GET_LOCK waits as long as it is told to", () => {
  const script = `import pymysql, time
a, b = [pymysql.connect(host="db", user="root", password="secret").cursor() for _ in "ab"]
def ask(cursor, call):
    start = time.time()
    cursor.execute("select " + call)
    print(cursor.fetchone()[0], round(time.time() - start))
ask(a, "get_lock('m', 0)")
ask(b, "get_lock('m', 2)")
ask(b, "release_lock('m')")
ask(a, "release_lock('m')")
ask(a, "release_lock('m')")
ask(b, "get_lock('m', 2)")`
  expect(
    beside("mysql", "MYSQL_ROOT_PASSWORD", "python", "pip install pymysql > /dev/null 2>&1; python main", script),
  ).toBe("1 0\n0 2\n0 0\n1 0\nNone 0\n1 0\n")
})

test.each([
  ["commits", 9, "11"],
  ["is killed", 2, "1"],
])("psql reads the committed row, and its update waits until the other client %s", (_, seconds, result) => {
  const script = `export PGHOST=db PGUSER=postgres PGPASSWORD=secret
    psql -qc 'create table t (n int); insert into t values (0)'
    (echo 'begin; update t set n = 10;'; sleep 3; echo 'commit;') | timeout ${seconds} psql -q &
    sleep 1; psql -Atc 'select n from t'
    psql -qAtc 'update t set n = n + 1 returning n'`
  expect(beside("postgres", "POSTGRES_PASSWORD", "postgres", "sh main", script)).toBe(`0\n${result}\n`)
})

test("a writer in MySQL gives up on a locked row after 50 s", () => {
  const script = `import pymysql, time
a, b = [pymysql.connect(host="db", user="root", password="secret", database="sys").cursor() for _ in "ab"]
for sql in ["create table t (n int)", "insert into t values (1)", "begin", "delete from t"]:
    a.execute(sql)
start = time.time()
try:
    b.execute("update t set n = 2")
except Exception as error:
    print(error.args[0], round(time.time() - start))`
  expect(
    beside("mysql", "MYSQL_ROOT_PASSWORD", "python", "pip install pymysql > /dev/null 2>&1; python main", script),
  ).toBe("1205 50\n")
})
