import { readFileSync } from "node:fs"
import { describe, expect, test } from "vitest"
import { ByHand } from "../docker/by-hand.ts"

const fixture = (name: string): string => readFileSync(`test/sim/programs/fixtures/${name}`, "utf8")
const site = "/etc/nginx/conf.d/default.conf"

describe("nginx", () => {
  test("answers and refuses as nginx 1.22 did", () => {
    const host = new ByHand().up("it", "nginx", { Cmd: ["sleep", "1d"] })
    expect(host.sh("it", fixture("nginx.sh"))).toBe(fixture("nginx-1.22.txt"))
  })

  test("fills in templates, passes requests to another container, and logs them", () => {
    const template = "server { location / { proxy_pass http://$BACK; proxy_set_header Host $host; } }"
    const host = new ByHand().up("back", "httpd")
    host.up(
      "web",
      "nginx:alpine",
      { Env: ["BACK=172.17.0.2"] },
      { "/etc/nginx/templates/default.conf.template": template },
    )
    expect(host.sh("web", "wget -qO- localhost")).toContain("It works!")
    expect(host.log("back")).toMatch(/^172.17.0.3 - - .* "GET \/ HTTP\/1.1" 200/m)
    host.send({ op: "stop", containerId: "back", grace_ms: 1_000 })
    expect(host.sh("web", "sleep 1; curl -fsS localhost")).toBe("curl: (22) The requested URL returned error: 502\n")
  })

  test("does not start without its upstream, and ends at once as a daemon", () => {
    const host = new ByHand().up("web", "nginx", {}, { [site]: "server { location / { proxy_pass http://api; } }" })
    expect(host.log("web")).toContain(`nginx: [emerg] host not found in upstream "api" in ${site}:1`)
    expect(host.state("web")).toMatchObject({ Status: "exited", ExitCode: 1 })
    expect(host.up("daemon", "nginx", { Cmd: ["nginx"] }).state("daemon")).toMatchObject({
      Status: "exited",
      ExitCode: 0,
    })
  })
})

test.each(["nginx", "httpd", "redis", "mongo", "some/server"])("ctrl-C ends %s at a terminal", (image) => {
  const host = new ByHand().up("it", image, { Tty: true, OpenStdin: true })
  expect(host.state("it")?.Status).toBe("running")
  host.send({ op: "input", id: "it", data: "\x03" })
  expect(host.state("it")?.Status).toBe("exited")
})

const passwords = { Env: ["POSTGRES_PASSWORD=x", "MYSQL_ROOT_PASSWORD=x", "MYSQL_DATABASE=shop"] }

test.each([
  ["postgres:15-alpine", "echo SELECT 1 | psql -U postgres -qAt; pg_isready -q; echo $?", "1\n0\n"],
  [
    "postgres",
    `psql -U postgres -c "select 1 as num, 'abcdef' as t"`,
    " num |   t    \n-----+--------\n   1 | abcdef\n(1 row)\n\n",
  ],
  ["postgres", "psql 2>&1 | grep -o FATAL.*", 'FATAL:  role "root" does not exist\n'],
  [
    "postgres",
    "for p in x y; do psql -Atc 'select 1' postgres://postgres:$p@$(hostname -i) 2>/dev/null; echo $?; done",
    "1\n0\n2\n",
  ],
  [
    "postgres",
    `export PGUSER=postgres; psql -qc "create table t (id serial primary key, a text); insert into t (a) values ('it''s;')"
    createdb copy; pg_dump | psql -q copy; psql -qAt copy -c "insert into t (a) values (null)" -c "select * from t"`,
    "1|it's;\n2|\n",
  ],
  [
    "postgres",
    `export PGUSER=postgres; psql -qc "create table t (a int); insert into t values (7)"
    pg_dump -O -f /tmp/dump; createdb copy; psql -qf /tmp/dump copy >/dev/null; psql -At copy -c "select * from t"`,
    "7\n",
  ],
  ["mysql:8", "mysqladmin ping -h localhost -px; mysqladmin ping 2>/dev/null; echo $?", "mysqld is alive\n0\n"],
  ["mysql:8", "mysql -px shop -e 'create table t (a int); show tables'", "Tables_in_shop\nt\n"],
  ["mysql:8", "mysql -pwrong", "ERROR 1045 (28000): Access denied for user 'root'@'localhost' (using password: YES)\n"],
  ["mariadb:11", "healthcheck.sh --connect --innodb_initialized; echo $?", "0\n"],
  ["mongo", `echo 'db.runCommand("ping").ok' | mongosh localhost:27017/test --quiet`, "1\n"],
  ["mongo", `mongosh --eval "db.a.insertMany([{n: 1}, {n: 'b'}]); db.a.countDocuments({n: 'b'})"`, "1\n"],
  ["redis", `printf 'set a "b c"\\nincr n\\n' | redis-cli; redis-cli --no-raw mget a x`, 'OK\n1\n1) "b c"\n2) (nil)\n'],
  [
    "redis",
    "grep -c :18EB /proc/net/tcp; bash -c 'exec 3<>/dev/tcp/localhost/6379; echo PING >&3; head -n 1 <&3'",
    "1\n+PONG\r\n",
  ],
  ["redis", "bash -c '</dev/tcp/localhost/1' 2>/dev/null; echo $?", "1\n"],
  [
    "redis:alpine",
    "echo hi > /tmp/index.html; httpd -p 81 -h /tmp; wget -qO- localhost:81; netstat -ltn | grep -c :81",
    "hi\n1\n",
  ],
  [
    "redis:alpine",
    "echo pong | nc -l -p 9 > /tmp/got & sleep 1; echo ping | nc localhost 9; wait; cat /tmp/got",
    "pong\nping\n",
  ],
])("in %s: %s", (image, script, output) => {
  expect(new ByHand().up("it", image, passwords).sh("it", script)).toBe(output)
})

test("a database's rows are in its volume", () => {
  const body = { ...passwords, HostConfig: { Binds: ["data:/var/lib/postgresql/data"] } }
  const script = {
    "/docker-entrypoint-initdb.d/a.sql": "create table t (a int);",
    "/docker-entrypoint-initdb.d/b.sh": "psql -U $POSTGRES_USER <<END\ninsert into t values (7);\nEND\n",
  }
  const host = new ByHand()
    .up("first", "postgres", body, script)
    .up("second", "postgres", body)
    .up("other", "postgres", passwords)
  const answers = ["second", "other"].map((name) => host.sh(name, "psql -U postgres -Atc 'select * from t'"))
  expect(answers).toEqual(["7\n", 'ERROR:  relation "t" does not exist\n'])
})

test("ryuk removes what has its clients' labels, ten seconds after they have gone", () => {
  const host = new ByHand().up("ryuk", "testcontainers/ryuk:0.14.0", {
    HostConfig: { Binds: ["/var/run/docker.sock:/var/run/docker.sock"] },
  })
  host.up("mine", "redis", { Labels: { session: "1" } }).up("other", "redis:alpine", { Labels: { session: "2" } })
  expect(host.sh("other", "(echo label=session=1; sleep 100) | nc 172.17.0.2 8080")).toBe("ACK\n")
  expect(host.state("mine")?.Status).toBe("running")
  host.pass(11_000)
  expect(["mine", "other", "ryuk"].map((name) => host.state(name)?.Status)).toEqual([undefined, "running", "exited"])
})

test("nginx passes a WebSocket on only where its configuration sets the headers for that", () => {
  const pass = "proxy_pass http://127.0.0.1:81;"
  const conf = `server { location /with { ${pass} proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection upgrade; } location / { ${pass} } }`
  const echo = String.raw`#!/bin/sh
while read -r name value && [ -n "$value" ]; do [ $name = Upgrade: ] && asked=yes; done
if [ -n "$asked" ]; then
  printf 'HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\nhello '; read -r word; echo $word
else printf 'HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n'; fi`
  const host = new ByHand().up("it", "nginx:alpine", {}, { "/etc/nginx/conf.d/default.conf": conf, "/echo": echo })
  const ask = (path: string) =>
    String.raw`(printf 'GET ${path} HTTP/1.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\n'; sleep 1; echo there; sleep 1) | nc localhost 80`
  host.sh("it", "nc -lk -p 81 -e /echo > /dev/null 2>&1 &")
  expect(host.sh("it", ask("/with"))).toMatch(/^HTTP\/1.1 101 .*Connection: upgrade\r\n\r\nhello there\n$/s)
  expect(host.sh("it", ask("/other"))).toMatch(/^HTTP\/1.1 400/)
})

test.each([
  ["redis", { Cmd: ["redis-server", "--port", "7000"] }, "redis-cli -p 7000 ping"],
  ["redis", { Cmd: ["redis-server", "/own.conf"] }, "redis-cli -p 7000 ping"],
  ["postgres", { Cmd: ["-c", "port=7000"], Env: ["POSTGRES_PASSWORD=x"] }, "pg_isready -p 7000"],
  ["postgres", { Env: ["POSTGRES_PASSWORD=x", "PGPORT=7000"] }, "pg_isready"],
  ["mysql", { Cmd: ["--port=7000"], Env: ["MYSQL_ROOT_PASSWORD=x"] }, "mysqladmin ping -px"],
  ["memcached", { Cmd: ["memcached", "-p", "7000"] }, "bash -c '< /dev/tcp/localhost/7000'"],
])("%s with %j listens at that port alone", (image, body, check) => {
  const host = new ByHand().up("it", image, body, { "/own.conf": "port 6379\nport 7000\n# port 1\n" })
  host.pass(30_000)
  expect(host.sh("it", `${check} > /dev/null && awk 'NR > 1 {print $2}' /proc/net/tcp`)).toBe("00000000:1B58\n")
})

test("several servers in one container keep their ports", () => {
  const Cmd = ["sh", "-c", "redis-server & redis-server --port 7000 & redis-server --port 7001"]
  const host = new ByHand().up("it", "redis", { Cmd })
  host.pass(5_000)
  const script = "for port in 6379 7000 7001 7002; do redis-cli -p $port ping 2> /dev/null || echo no; done"
  expect(host.sh("it", script)).toBe("PONG\nPONG\nPONG\nno\n")
})

test("whoami echoes the request", () => {
  const host = new ByHand().up("who", "traefik/whoami").up("client", "alpine", { Cmd: ["sleep", "inf"] })
  const url = `${host.state("who")?.Addresses?.[0]?.IPAddress}/a?b`
  expect(host.sh("client", `wget -qO- --header 'X-Own: 1' ${url}`)).toMatch(/\nGET \/a\?b HTTP.*\nX-Own: 1\r/s)
})
