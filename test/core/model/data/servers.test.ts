import { describe, expect, it } from "vitest"
import type { ContainerSpec } from "../../../../core/model/container-spec.ts"
import { checksOverTcp, isDataFolder } from "../../../../core/model/data/databases.ts"
import {
  areConflictingServers,
  placeOfVolume,
  runsScript,
  serverOfService,
} from "../../../../core/model/data/servers.ts"
import { usesOf } from "../../../../core/model/mounts.ts"
import type { ServiceSpec } from "../../../../core/model/service.ts"

const data = "/var/lib/postgresql/data"
const home = "/var/lib/postgresql"
const at = (Target: string, Source = "/srv/db") => ({ Mounts: [{ Type: "bind", Source, Target } as const] })
const script = (text: string) => ({ Command: ["sh", "-ec", text] })
const service = (container: ContainerSpec = {}, stack = "shop"): ServiceSpec => ({
  Name: `${stack}_db`,
  Labels: { "com.docker.stack.namespace": stack },
  TaskTemplate: { ContainerSpec: { Image: "postgres:16", ...at(data), ...container } },
})

it.each<[string, ContainerSpec]>([
  ["server", {}],
  ["server", { Args: ["-c", "max_connections=200"] }],
  ["server", { Args: ["postgres", "-c", "fsync=on"] }],
  ["server", script("chown -R postgres /x && exec docker-entrypoint.sh postgres")],
  ["server", script("until pg_basebackup -h primary; do sleep 1; done\ngosu postgres /usr/bin/postgres")],
  ["server", script("su postgres -c 'pg_ctl -w start'; sleep 1d")],
  ["server", { Image: "example/db", Args: ["postgres"] }],
  ["server", { Image: "example/db", Args: ["mongod"], ...at("/data/db") }],
  ["open", { Image: "example/db" }],
  ["open", { Command: ["/start.sh"] }],
  ["open", { Args: ["bash"] }],
  ["open", { Args: ["sleep", "1d"] }],
  ["none", { Image: "alpine", Args: ["sleep", "1d"] }],
  ["none", { Args: ["psql", "-U", "postgres", "-c", "select 1; postgres"] }],
  ["none", { Args: ["postgres", "--version"] }],
  ["none", { Args: ["gosu", "postgres", "pg_dump", "postgres"] }],
  ["none", script('while true; do pg_dump -U postgres 2>&1 | gzip >/b/$(date +%F).gz; echo "ok; postgres"; done')],
  ["none", script("pg_dump -U $(cat /run/secrets/user) postgres; pg_dump -U `cat /user` postgres")],
  ["none", script("trap exit TERM; pg_dump >/b/$((1 + 1)); ls -t /b | head -n -7 | xargs rm -f")],
  ["server", script("PGPASSWORD=$(cat /run/secrets/password) postgres")],
  ["open", script("exec $(ls /usr/lib/postgresql/*/bin/postgres)")],
  ["none", { Image: "alpine", Args: ["chown", "-R", "postgres", data] }],
  ["none", { Image: "prodrigestivill/postgres-backup-local" }],
  ["none", { Mounts: [{ Type: "bind", Source: "/srv/db", Target: data, ReadOnly: true }] }],
  ["none", { Mounts: [{ Type: "volume", Target: data }] }],
  ["server", at("/var/lib/postgresql")],
])("the role is %s for %j", (role, container) => {
  const server = serverOfService(service(container))
  expect(server === undefined ? "none" : server.isCertain ? "server" : "open").toBe(role)
})

it.each<[string, ContainerSpec]>([
  ["/srv/db/pgdata", { Env: [`PGDATA=${data}/pgdata/`] }],
  ["/srv/db/b", { Env: [`PGDATA=${data}/a`], Args: ["postgres", "-D", `${data}/b`] }],
  ["/srv/db", { Args: ["postgres", "-D", "/etc/postgresql"] }],
  ["/srv/db", script(`pg_basebackup -D /tmp/base && mv /tmp/base/* ${data} && exec postgres`)],
  ["/srv/db/b", { Env: [`PGDATA=${data}`], ...script(`export PGDATA=${data}/b; initdb -D ${data}/b; postgres`) }],
  ["/srv/db/18/docker", { Env: [`PGDATA=${home}/18/docker`], ...at(home) }],
  ["/srv/db/postgresql/data", { Image: "bitnami/postgresql", ...at("/bitnami") }],
  ["/srv/db/databases", { Image: "lscr.io/linuxserver/mariadb:11", ...at("/config") }],
  ["/srv/db", { Image: "percona/percona-server-mongodb", ...at("/data/db") }],
  ["/srv/db", { Image: "redis:7", Env: [`PGDATA=${data}`], ...at("/data") }],
  [
    "/var/lib/docker/volumes/all/_data/one",
    { Mounts: [{ Type: "volume", Source: "all", Target: data, VolumeOptions: { Subpath: "one" } }] },
  ],
])("the data directory is %s for %j", (directory, container) => {
  const spec = service(container)
  expect([serverOfService(spec)?.directory, usesOf(spec).map((use) => isDataFolder(spec, use))]).toEqual([
    directory,
    [true],
  ])
})

it.each(["postgres:16", "postgres:18.1-alpine", "postgres:latest", "kartoza/postgis:17-3.5", "example/db"])(
  "the directory of %s is unknown below its home, whatever the tag",
  (Image) => {
    expect(serverOfService(service({ Image, ...at(home) }))).toMatchObject({ directory: "/srv/db", mayBeBelow: true })
  },
)

it.each<[string, boolean, ContainerSpec]>([
  ["the same mount", true, at(home)],
  ["a directory at that mount", true, at(data)],
  ["a directory below it", true, at(data, "/srv/db/17/main")],
  ["an unknown one above it", true, at(home, "/srv")],
  ["a directory above it", false, at(data, "/srv")],
  ["a directory beside it", false, at(data, "/srv/db2")],
])("an unknown directory and %s may be the same: %s", (_, expected, other) => {
  const [a, b] = [at(home), other].map((container) => serverOfService(service(container)) ?? expect.unreachable())
  expect(a && b && [areConflictingServers(a, b), areConflictingServers(b, a)]).toEqual([expected, expected])
})

it("the official MariaDB keeps no data in /config", () => {
  expect(serverOfService(service({ Image: "mariadb:11", ...at("/config") }))).toBeUndefined()
})

it("volumes with one device have one place, however it is written", () => {
  expect([
    placeOfVolume("a", { type: "nfs", o: "rw,addr=nas", device: ":/db/" }),
    placeOfVolume("b", { type: "nfs4", device: "nas:/db" }),
    placeOfVolume("c", { type: "cifs", device: "//nas/db" }),
    placeOfVolume("d", { type: "none", o: "bind", device: "/srv/db/" }),
  ]).toEqual(["nas:/db", "nas:/db", "nas:/db", "/srv/db"])
})

describe("two services on one folder", () => {
  const open = { Command: ["/start.sh"] }
  const built = { Image: "example/db" }
  it.each([
    ["conflict as two servers", true, service(), service()],
    ["conflict with an open command in two projects", true, service(), service(open, "other")],
    ["conflict as one unknown image with its own command", true, service(built), service(built)],
    ["do not conflict with an open command in one project", false, service(), service(open)],
    ["do not conflict in two directories", false, service(), service({ Env: [`PGDATA=${data}/second`] })],
    ["do not conflict with the label", false, service(), service({ Labels: { "drydock.share": "true" } })],
    ["do not conflict with different files", false, service(), service({ Image: "redis", ...at("/data") })],
  ])("%s", (_, expected, first, second) => {
    const [a, b] = [first, second].map((spec) => serverOfService(spec) ?? expect.unreachable())
    expect(a && b && [areConflictingServers(a, b), areConflictingServers(b, a)]).toEqual([expected, expected])
  })
})

it.each<[boolean, ContainerSpec]>([
  [true, script(`rm -rf ${data}/*; exec postgres`)],
  [true, { Command: ["/standby.sh"] }],
  [false, {}],
  [false, { Args: ["/usr/bin/postgres", "-c", "fsync=on"] }],
  [false, { Command: ["docker-entrypoint.sh", "postgres"] }],
  [false, script("exec postgres -c port=$PORT")],
])("it is %s that %j is a script", (expected, container) => {
  expect(runsScript(service(container))).toBe(expected)
})

it("a check of Mongo on the loopback address does not wait for its first import", () => {
  const check = (host: string) => checksOverTcp({ Healthcheck: { Test: ["CMD", "mongosh", "--host", host] } })
  expect([check("127.0.0.1"), check("db")]).toEqual([false, true])
})
