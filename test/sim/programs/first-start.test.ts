import { readFileSync } from "node:fs"
import { expect, test } from "vitest"
import { ByHand } from "../docker/by-hand.ts"

const passwords = { Env: ["POSTGRES_PASSWORD=x", "PGUSER=postgres", "MYSQL_ROOT_PASSWORD=x"] }
const started = (image: string, scripts: Readonly<Record<string, string>>): ByHand =>
  new ByHand().up(
    "it",
    image,
    passwords,
    Object.fromEntries(Object.entries(scripts).map(([name, text]) => [`/docker-entrypoint-initdb.d/${name}`, text])),
  )

test.each([
  ["postgres", { "a.sql": "insert into nosuch values (1);" }, 3],
  ["mysql", { "a.sql": "create table t (a int);" }, 1],
  ["mongo", { "a.js": "db.t.insertOne({ a: nosuch })" }, 1],
  ["postgres", { "a.sh": "set -e\npsql -v ON_ERROR_STOP=1 <<END\ncreate user app;\nselect * from t;\nEND\necho" }, 3],
  ["postgres", { "a.sh": "#!/bin/bash -e\npsql -U nobody -c 'select 1'\necho" }, 2],
  ["postgres", { "a.sh": "set -u; echo $APP_PASSWORD" }, 1],
  ["mysql", { "a.sh": "echo 'use nosuch;' | mysql -p$MYSQL_ROOT_PASSWORD" }, 1],
  ["mongo", { "a.sh": "exit 4" }, 4],
])("%s ends at the wrong script %j", (image, scripts, ExitCode) => {
  expect(started(image, scripts).state("it")).toMatchObject({ Status: "exited", ExitCode })
})

test.each([
  ["postgres", { "a.sql": "create view v as select 1; select * from v;" }],
  ["mongo", { "a.js": "db.createView('v', 't', [])" }],
  ["mongo", { "a.js": "db.t.insertOne({ a: UUID() })" }],
  ["postgres", { "a.sh": "psql -c 'create view v as select 1' 2> /dev/null; psql -c 'select * from v'" }],
  ["postgres", { "a.sql": "create view v as select 1", "b.sh": "psql -c 'select * from v'" }],
  ["postgres", { "a.sh": "sed -i s/100/200/ $PGDATA/postgresql.conf" }],
  ["postgres", { "a.sh": "[[ -f /etc/locale.gen ]] || exit 1" }],
  ["postgres", { "a.sh": "set -u; echo $PG_MAJOR" }],
  ["postgres", { "a.sh": "command -v pg_basebackup" }],
  ["postgres", { "a.sh": "[ $(whoami) = postgres ]" }],
  ["postgres", { "a.sh": "PGUSER=x psql 'postgres:///postgres?user=postgres' -c 'select 1'" }],
  ["postgres", { "a.sh": "psql dbname=postgres -c 'select 1'" }],
  ["postgres", { "a.sh": "psql -f /usr/share/postgresql/17/system_views.sql" }],
  ["postgres", { "a.sh": "createuser -d app; psql -U app postgres -c 'select 1'" }],
])("%s goes on after %j, which is beyond the simulation", (image, scripts) => {
  const host = started(image, scripts)
  expect([host.state("it")?.Status, host.log("it")]).toEqual(["running", expect.stringContaining("not simulated")])
})

const child = "create table c (p int, foreign key (p) references p (id)"

test.each([
  [
    "mysql",
    "/*!40000 DROP DATABASE IF EXISTS `d`*/;\nCREATE DATABASE /*!32312 IF NOT EXISTS*/ `d` /*!40100 DEFAULT CHARACTER SET utf8 */; use d; create table c (p int); insert into c select 1 from dual",
    "1",
  ],
  [
    "mysql",
    "DROP SCHEMA IF EXISTS d; CREATE SCHEMA d; create table c (p float, UNIQUE INDEX u (p ASC) VISIBLE); insert into c values (.5)",
    "0.5",
  ],
  ["mysql", "update mysql.user set host = '%'; create table c (p int); insert into c values (1)", "1"],
  [
    "mysql",
    `create table p (id int auto_increment primary key) auto_increment=100; ${child}); insert into p values (null); insert into c values (100)`,
    "100",
  ],
  [
    "mysql",
    `SET SQL_MODE = "NO_AUTO_VALUE_ON_ZERO"; create table c (p int auto_increment primary key); insert into c values (0), (1)`,
    "0\n1",
  ],
  [
    "mysql",
    `create table p (id char(2) primary key); ${child.replace("int", "char(2)")}); insert into p values ('US'); insert into c values ('us')`,
    "us",
  ],
  ["mysql", `${"-- licence\n".repeat(300)}SET FOREIGN_KEY_CHECKS=OFF; ${child}); insert into c values (1)`, "1"],
  [
    "postgres",
    `create table p (id int primary key); ${child} match simple on update cascade); insert into p values (1); insert into c values (1); update p set id = 2`,
    "2",
  ],
  [
    "postgres",
    `create table p (id serial primary key); ${child}); alter sequence p_id_seq restart with 50; insert into p default values; insert into c values (50)`,
    "50",
  ],
  [
    "postgres",
    `create table p (id serial primary key); ${child}); ${"truncate p restart identity cascade; insert into p default values; insert into c values (1);".repeat(2)}`,
    "1",
  ],
  [
    "postgres",
    `create table p (id int primary key); ${child}); set session_replication_role = replica; insert into c values (1)`,
    "1",
  ],
  [
    "postgres",
    `create table p (id int primary key); ${child}); insert into p select generate_series(1, 3); insert into c values (3)`,
    "3",
  ],
  ["postgres", "create table c (p text not null default current_user); insert into c default values", "postgres"],
  ["postgres", "create table c (p serial8 primary key); insert into c default values", "1"],
  ["postgres", "create table c (p int); insert into c values (1); comment on table c is E'it\\'s; created'", "1"],
  [
    "postgres",
    "create table c (p int not null, k char(2)); insert into c values (1, 'a'); update c set p = (select p from c where k = 'a ')",
    "1",
  ],
  ["postgres", `create table c (p int, q int, "Q" int not null); insert into c (p, "Q") values (1, 2)`, "1"],
  ["postgres", "create table c (p int); insert into c values (1); /* a /* b */ created */", "1"],
  ["mariadb:10", "create table c (P int); alter table c add if not exists P int; insert into c values (1)", "1"],
  ["mysql", "create table c (p int); set autocommit = 0; insert into c values (1); analyze table c", "1"],
  ["postgres", `create table p as select 1 as id; ${child}); insert into c values (1)`, "1"],
])("%s takes a script that is right, and keeps its rows (%#)", (image, script, rows) => {
  const host = new ByHand().up(
    "it",
    image,
    { Env: [...passwords.Env, "MYSQL_DATABASE=d"] },
    { "/docker-entrypoint-initdb.d/a.sql": script },
  )
  const output = host.sh("it", `${image === "postgres" ? "psql -Atc" : "mysql -px d -Ne"} 'select p from c'`)
  expect(output.replace("WARNING:  not simulated: what an init script does to c\n", "")).toBe(`${rows}\n`)
})

test("scripts run in the order of their names, whatever their kind", () => {
  const host = started("postgres", { "1.sh": "psql -c 'create table t (a int)'", "2.sql": "insert into t values (7)" })
  expect(host.sh("it", "psql -Atc 'select * from t'")).toBe("7\n")
})

test("a shell script has the role postgres, and the contents of the files that variables name", () => {
  const files = { "/name": "shop\n", "/docker-entrypoint-initdb.d/a.sh": 'createdb "$POSTGRES_DB"_test' }
  const host = new ByHand().up("it", "postgres", { Env: ["POSTGRES_PASSWORD=x", "POSTGRES_DB_FILE=/name"] }, files)
  expect(host.sh("it", "psql -U postgres -Atc 'select 1' shop_test")).toBe("1\n")
})

test("what pg_dump 15 wrote is restored with its rows, sequences and keys, as an init script and by psql", () => {
  const host = started("postgres", {
    "dump.sql": readFileSync("test/sim/programs/fixtures/postgres-15-dump.sql", "utf8"),
  })
  const restore =
    "createdb copy; psql -q -v ON_ERROR_STOP=1 copy < /docker-entrypoint-initdb.d/dump.sql > /dev/null 2>&1 || exit"
  const check = `psql -qAt $db -c "insert into u (name) values ('c')" -c "select id, name from u" -c "delete from u"`
  expect(host.log("it")).not.toContain("ERROR")
  expect(host.sh("it", `${restore}; for db in postgres copy; do ${check}; done`)).toMatch(
    /^(1\|it's\ta;\n2\|b\n3\|c\nERROR: .*"o_u_fkey"\n){2}$/,
  )
})

test("mongo runs its JavaScript, and mongosh finds what that made", () => {
  const script = `db = db.getSiblingDB("shop")
db.createUser({ user: "app", pwd: "pw", roles: ["readWrite"] })
for (const n of [1, 2, 3]) db.items.insertOne({ _id: n, name: "\xc3\xa9" + n, at: new Date(0) })`
  const host = started("mongo", { "a.js": script })
  const find = "db.items.find({ _id: { $gt: 1 } }, { at: 0 }).sort({ _id: -1 }).limit(1)"
  expect(host.sh("it", `mongosh shop --eval '${find}'; printf 'use shop\nshow collections\n' | mongosh`)).toBe(
    "[ { _id: 3, name: '\xc3\xa93' } ]\nswitched to db shop\nitems\n",
  )
})

test("mongod listens at the port that it is told, and at no other", () => {
  const engine = new ByHand().up("db", "mongo", { Cmd: ["mongod", "--port", "27018"] })
  expect(engine.sh("db", "mongosh --quiet --port 27018 --eval 'db.runCommand({ ping: 1 }).ok'")).toBe("1\n")
  expect(engine.sh("db", "mongosh --quiet --eval 1")).toContain("Connection refused")
})

test("a server warns in its log of the settings that it does not read", () => {
  const host = new ByHand().up("it", "redis", { Cmd: ["redis-server", "--port", "6380", "--maxmemory", "1mb"] })
  expect(host.log("it")).toContain("redis-server: these settings are not simulated, and have no effect: --maxmemory\n")
  expect(host.sh("it", "redis-cli -p 6380 ping")).toBe("PONG\n")
})
