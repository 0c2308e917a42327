import { expect, test } from "vitest"
import { readCreateBody } from "../../../sim/docker/api/create-body.ts"
import { ByHand } from "../docker/by-hand.ts"

const idle = { Cmd: ["sleep", "inf"] }
const apt = "apt-get update > /dev/null; apt-get install -y"

test.each([
  ["node:20", "useradd -u 1000 app", 4, /UID 1000 is not unique/],
  ["node:20", "useradd -o -u 1000 app", 0, /^$/],
  [
    "node:20",
    "userdel -r node && useradd -u 1000 app && id app; ls /home",
    0,
    /^uid=1000\(app\) gid=1000\(app\) \S+\n$/,
  ],
  ["node:20-alpine", "deluser node && addgroup -g 1000 app", 0, /^$/],
  ["alpine", "apk add tzdata > /dev/null; cp /usr/share/zoneinfo/Asia/Tokyo /etc/localtime", 0, /^$/],
  ["nginxinc/nginx-unprivileged", "sed -i s/8080/8081/ /etc/nginx/conf.d/default.conf", 0, /^$/],
  ["node:20-alpine", "addgroup -g 1000 app", 1, /gid '1000' in use/],
  ["debian", "adduser -D app", 1, /Option d is ambiguous/],
  ["python:3.12-slim", "git --version || gcc a.c", 127, /git: not found\n.*gcc: not found/],
  ["python:3.12", "git --version", 0, /^git version/],
  ["python:3.12-slim", `${apt} netcat`, 100, /'netcat' has no installation candidate/],
  ["node:14", `${apt} netcat python`, 0, /Setting up python/],
  ["python:3.9.7-slim", `${apt} netcat`, 0, /Setting up netcat/],
  ["mongo:4.4", `${apt} netcat`, 0, /Setting up netcat/],
  ["rust:slim", "gcc --version", 0, /^gcc/],
  ["eclipse-temurin:21", "userdel -r ubuntu", 0, /^$/],
  ["debian", "userdel nosuch", 6, /does not exist/],
  ["debian", "groupadd -r a && useradd -r -g a a && groupadd -g 101 b && id a", 0, /^uid=999\(a\) gid=999/],
  ["alpine", "mkdir -m 705 /a && chmod g=u /a && stat -c %a /a", 0, /^775\n$/],
  ["alpine", "cd /sys/fs/cgroup; cat memory.max cpu.max", 0, /^max\nmax 100000\n$/],
  ["alpine", "printf 'set -e\\r\\necho on\\r\\n' > /a; sh /a", 2, /illegal option -\r\n$/],
  ["alpine", "printf 'echo on\\r\\n' > /a; dos2unix /a; sh /a", 0, /^on\n$/],
  ["alpine", "sleep 9 & sleep 1; pgrep -l slee; pgrep -f '^sleep [0-9]$'; pgrep -x slee", 1, /^2 sleep\n2\n$/],
  ["alpine", "tr '\\0' ' ' < /proc/1/environ", 0, /^PATH=/],
  [
    "debian",
    "printf '#!/usr/bin/env bash\\r\\n' > /a; chmod +x /a; /a",
    127,
    /^\/usr\/bin\/env: 'bash\\r': No such file/,
  ],
  ["debian", "printf '\\r\\n' > /a; bash /a", 127, /\$'\\r': command not found/],
  ["alpine", "awk '$2 == \"00000000\" {print $1, $3}' /proc/net/route", 0, /^eth0 010011AC\n$/],
  ["alpine", "echo 6162 | xxd -r -p - /a; echo in; cat /a", 0, /^in\nab$/],
  ["nginx", "envsubst -v '$A $B'", 0, /^A\nB\n$/],
  ["redis", "redis-server --daemonize yes; sleep 2; redis-cli ping", 0, /PONG\n$/],
  ["nginx", "nginx; sleep 1; kill -QUIT $(cat /var/run/nginx.pid); sleep 1; test -e /var/run/nginx.pid", 1, /^$/],
  ["debian", "dpkg --print-architecture; getconf LONG_BIT", 0, /^amd64\n64\n$/],
  ["debian", "source /dev/null", 127, /source: not found/],
  ["debian", "bash -c 'source /dev/null' && ln -sf /bin/bash /bin/sh && sh -c 'source /dev/null'", 0, /^$/],
  ["ubuntu:22.04", ". /etc/lsb-release; echo $DISTRIB_CODENAME; cat /proc/1/cgroup", 0, /^jammy\n0::\/\n$/],
  ["alpine", "sysctl -n vm.swappiness; sysctl -w vm.max_map_count=262144", 1, /^60\n.*Read-only file system\n$/],
  ["nginx", "nginx; sleep 1; nginx", 1, /bind\(\) to 0.0.0.0:80 failed \(98/],
  [
    "nginx",
    "nginx; sleep 1; curl -s -D - -o /dev/null -F a=b localhost | grep HTTP; curl -sG --data-urlencode 'q=a b' -w '%{url_effective} ' -o /a -o /b localhost localhost/x",
    0,
    /"POST \/ .*http:\/\/localhost\/\?q=a%20b .*http:\/\/localhost\/x\?q=a%20b /s,
  ],
  ["alpine", "sed -i s/a/b/ /etc/hosts", 1, /can't move/],
  ["alpine", "sum=$(echo 1+2 | bc)", 1, /bc: not simulated/],
  ["alpine", "test -f /.dockerenv && nice -n 5 seq 9 | shuf | sort | xargs", 0, /^1 2 3 4 5 6 7 8 9\n$/],
  ["ubuntu", "shuf -i 1-10000 -n 1 -o /data.txt; cat /data.txt", 0, /^\d+\n$/],
  ["nginx", "su nginx -s /bin/sh -c 'nginx -t'", 1, /client_temp" failed \(13: Permission denied\)/],
])("in %s, %s ends with %i", (image, script, ExitCode, output) => {
  const host = new ByHand().up("it", image, { Cmd: ["sh", "-c", script] })
  expect([host.state("it")?.ExitCode, host.log("it")]).toEqual([ExitCode, expect.stringMatching(output)])
})

test.each([
  ["nginx", { HostConfig: { ReadonlyRootfs: true } }, 1, /30: Read-only file system/],
  ["mysql", { Env: ["MYSQL_ROOT_PASSWORD=x", "MYSQL_USER=root"] }, 1, /cannot be used for the root user/],
  ["mongo", { Env: ["MONGO_INITDB_ROOT_USERNAME=me"] }, 1, /both must be specified/],
  ["postgis/postgis", {}, 1, /superuser password is not specified/],
  ["alpine", { Cmd: ["dd", "if=/dev/zero", "bs=100M"], HostConfig: { Memory: 2 ** 25 } }, 137, /^$/],
  [
    "alpine",
    { Cmd: ["dd", "if=/dev/zero", "of=/t/x", "bs=1M", "count=2"], HostConfig: { Tmpfs: { "/t": "size=1m" } } },
    1,
    /No space left/,
  ],
  [
    "alpine",
    { Cmd: ["sh", "-c", "cat /sys/fs/cgroup/*.max"], HostConfig: { Memory: 2 ** 26, NanoCpus: 5e8 } },
    0,
    /^50000 100000\n67108864\n$/,
  ],
  ["alpine", { Cmd: ["nosuch"], HostConfig: { Init: true } }, 127, /exec nosuch failed: No such file/],
  [
    "alpine",
    {
      Cmd: ["sh", "-c", "echo echo on | tee /a/x > /b/x; chmod +x /?/x; /a/x; /b/x"],
      HostConfig: { Tmpfs: { "/a": "exec", "/b": "" } },
    },
    126,
    /^on\n.*Permission denied\n$/,
  ],
  ["alpine", { Cmd: ["df", "-h", "/dev/shm"], HostConfig: { ShmSize: 2 ** 27 } }, 0, /128.0M .* \/dev\/shm/],
  [
    "alpine",
    { Cmd: ["seq", "1000"], HostConfig: { LogConfig: { Config: { "max-size": "1k", "max-file": "2" } } } },
    0,
    /^(9\d\d\n){20,60}1000\n$/,
  ],
  ["alpine", { Cmd: ["tail", "-n1", "/etc/hosts"], Hostname: "a", Domainname: "b.org" }, 0, /\ta\.b\.org a\n$/],
  ["alpine", { Cmd: ["id"], User: ":5" }, 0, /^uid=0\(root\) gid=5/],
  ["grafana/grafana", { Cmd: ["id", "-u"] }, 0, /^472\n$/],
  ["curlimages/curl", { Cmd: ["-s", "localhost"] }, 7, /^$/],
  ["curlimages/curl", { Cmd: ["whoami"] }, 0, /^curl_user\n$/],
])("%s with %j ends with %i", (image, body, ExitCode, output) => {
  const host = new ByHand().up("it", image, body)
  expect([host.state("it")?.ExitCode, host.log("it")]).toEqual([ExitCode, expect.stringMatching(output)])
})

test.each([
  ["nginx", { HostConfig: { Binds: ["/srv/missing.conf:/etc/nginx/nginx.conf"] } }, /mount a directory onto a file/],
  ["alpine", { HostConfig: { GroupAdd: ["nosuch"] } }, /unable to find group nosuch/],
  ["alpine", { HostConfig: { LogConfig: { Config: { "max-size": "much" } } } }, /logging driver: invalid size: 'much'/],
  ["gcr.io/distroless/static-debian12", { Cmd: ["sh"] }, /"sh": executable file not found/],
])("%s with %j does not start", (image, body, error) => {
  expect(new ByHand().up("it", image, body).state("it")?.Error).toMatch(error)
})

test.each([
  [
    "nginxinc/nginx-unprivileged",
    [],
    "id -un; curl -s localhost:8080; curl -s localhost || echo closed",
    /^nginx\n.*Welcome.*\nclosed\n$/,
  ],
  ["pgvector/pgvector:pg16", ["POSTGRES_PASSWORD=x"], "psql -U postgres -tAc 'select version()'", /^PostgreSQL 16/],
  [
    "elasticsearch:8.15.0",
    [],
    "curl -s localhost:9200/_cluster/health; curl -sf localhost:9200/a/_search || echo $?",
    /"status":"green".*\n22\n$/,
  ],
  [
    "memcached",
    [],
    "printf 'set a 0 0 1\\r\\n4\\r\\nincr a 2\\r\\nget a b\\r\\nstats\\r\\n' | nc localhost 11211",
    /^STORED\r\n6\r\nVALUE a 0 1\r\n6\r\nEND\r\nSTAT pid/,
  ],
])("%s answers its usual health check", (image, Env, script, output) => {
  expect(new ByHand().up("it", image, { Env }).sh("it", script)).toMatch(output)
})

test("only implausibly high versions of official images fail to pull", () => {
  const { engine } = new ByHand()
  const names = ["node:99", "node:26-alpine", "python:3.99-slim", "python:3.15", "mysql:26.7", "me/node:99"]
  expect(names.filter((name) => engine.pullError(name) !== undefined)).toEqual(["node:99", "python:3.99-slim"])
})

test("a build goes on after a tool whose output is only shown, and not after one whose output is used", () => {
  const host = new ByHand()
  const { settings, container } = readCreateBody(
    "it",
    { Image: "alpine", Cmd: ["sh", "-c", "cal && echo on && a=$(cal)"] },
    [],
  )
  host.send({ op: "pull", image: "alpine" })
  host.send({ op: "create", containerId: "it", container, settings: { ...settings, IsBuildStep: true } })
  host.send({ op: "start", containerId: "it" })
  host.pass(3_000)
  expect([host.state("it")?.ExitCode, host.log("it")]).toEqual([1, expect.stringContaining("\non\n")])
})

test("redis takes its password from its configuration file", () => {
  const host = new ByHand().up(
    "it",
    "redis",
    { Cmd: ["redis-server", "/etc/redis.conf"] },
    { "/etc/redis.conf": 'requirepass "pw"\nmaxmemory 100\n' },
  )
  expect(host.sh("it", "redis-cli ping; redis-cli -a pw config get maxmemory 2> /dev/null")).toMatch(
    /^NOAUTH.*\n+maxmemory\n100\n$/,
  )
})

test("cron runs a job in the minutes that its table names", () => {
  const table = "*/2 * * * * date +%M\n0 0 31 2 * echo never\n"
  const host = new ByHand().up("it", "alpine", { Cmd: ["sh", "-c", "crontab /table && crond -f"] }, { "/table": table })
  host.pass(6 * 60_000)
  expect(host.log("it")).toMatch(/^(\d[02468]\n){3}$/)
})

test("a network whose subnet is given has a gateway, and names in it are found by dig", () => {
  const host = new ByHand()
  const named = { Name: "own", Id: "own", Created: "", Scope: "local", Driver: "bridge", Options: {} } as const
  host.send({ op: "create-network", network: { ...named, IPAM: { Config: [{ Subnet: "10.7.0.0/24" }] } } })
  host.up("it", "nicolaka/netshoot", { ...idle, HostConfig: { NetworkMode: "own" } })
  expect(host.sh("it", "dig +short it; ip route | head -1")).toBe("10.7.0.2\ndefault via 10.7.0.1 dev eth0 \n")
})
