// What a container waits for before it starts on data.

import { describe, expect, it } from "vitest"
import { serverOf } from "../../../../core/model/data/servers.ts"
import { findObstacle, type Start, type Writer } from "../../../../nodes/agent/writers/rules.ts"
import { describeObstacle, remedyFor } from "../../../../nodes/agent/writers/words.ts"

const data = "/var/lib/postgresql/data"
const at = (target: string, place = "/srv/db", isWritable = true) => ({ mounts: [{ target, place, isWritable }] })
const onVolume = (target: string) => ({ mounts: [{ target, place: "/v/_data", isWritable: true, volume: "v" }] })

const standalone = (more: Partial<Writer> = {}): Writer => ({
  id: "old",
  name: "old",
  labels: {},
  image: "postgres:16",
  imageId: more.image ?? "16",
  command: [],
  env: [],
  service: undefined,
  project: undefined,
  hasShareLabel: false,
  isRunning: true,
  hasRestartPolicy: true,
  ...at(data),
  ...more,
})
const task = (more: Partial<Writer> = {}) => standalone({ service: "shop_db", project: "shop", ...more })

const startOf = (own: Writer, more: Partial<Start> = {}): Start => ({
  own,
  origin: "shop_db",
  protectedVolumes: new Map(),
  isNewOnFolder: false,
  hasRun: true,
  isSideWork: false,
  databases: [],
  ...more,
})

const waits = (own: Writer, others: ReadonlyArray<Writer>, more: Partial<Start> = {}): boolean =>
  findObstacle(startOf(own, more), others) !== undefined

it.each([
  ["waits for a standalone server", true, standalone()],
  ["waits for another replica", true, task()],
  ["waits for a server that mounts the folder above", true, standalone({ ...at("/x", "/srv"), env: ["PGDATA=/x/db"] })],
  ["waits for a script outside its project", true, standalone({ command: ["/start.sh"] })],
  ["starts beside a script of its project", false, task({ service: "shop_tool", command: ["/start.sh"] })],
  ["starts beside a stopped server", false, standalone({ isRunning: false })],
  ["starts beside a server in a subfolder", false, standalone({ env: [`PGDATA=${data}/other`] })],
  ["starts beside a client", false, standalone({ command: ["psql"] })],
  ["starts beside a reader", false, standalone(at(data, "/srv/db", false))],
  ["starts beside a server with the label", false, standalone({ hasShareLabel: true })],
])("a database %s", (_, expected, other) => {
  expect(waits(task(), [other])).toBe(expected)
})

const agent = { image: "alpine", command: ["agent", "-f"] }
const built = { image: "example/db", imageCommand: ["/start.sh"] }
const onOfficial = { ...built, imageVolumes: [data] }

describe("a neighbour at a database's mount point", () => {
  const mongo = { image: "mongo:8", ...onVolume("/data/db") }
  const onData = onVolume(data)

  it.each<[string, boolean, Partial<Writer>, Partial<Writer>?]>([
    ["an agent", false, agent],
    ["a shell", false, { image: "ubuntu", command: ["bash"] }],
    ["an agent with a volume of its own", false, { ...built, imageVolumes: ["/var/lib/agent"] }],
    ["another project's task", false, { ...agent, service: "other_agent", project: "other" }],
    ["a backup program that inherits the volume", false, { ...onOfficial, command: ["pg_dump"] }],
    ["an image that inherits the volume", true, onOfficial],
    [
      "such an image with a subfolder",
      true,
      { ...onOfficial, env: [`PGDATA=${data}/a`] },
      { env: [`PGDATA=${data}/a`] },
    ],
    ["a command that names the server", true, { ...built, command: ["sh", "-c", "exec postgres"] }],
    ["an image whose own command does", true, { ...built, imageCommand: ["postgres"] }],
    ["a script in a database's image", true, { image: "kartoza/postgis", command: ["/start.sh"] }],
    ["the database's own image and command", true, built, built],
    ["an earlier build of that image", true, { ...built, image: "example/db:1" }, built],
    ["that image with another command", false, { ...built, command: ["agent"] }, built],
  ])("that is %s holds its restart: %s", (_, expected, other, own = {}) => {
    expect(waits(task(own), [standalone(other)])).toBe(expected)
  })

  it("holds its first start", () => {
    expect(waits(task(), [standalone(agent)], { hasRun: false })).toBe(true)
  })

  it("holds no step of a server that has run, beside a service that is to replace it", () => {
    const databases = [["shop_postgres", serverOf(task()) ?? expect.unreachable()] as const]
    expect(waits(task(), [standalone(agent)], { databases, isSideWork: true })).toBe(false)
  })

  it("waits for the database if it is the one that starts", () => {
    expect(waits(task({ ...agent, service: "other_agent", project: "other" }), [task()])).toBe(true)
  })

  it.each([true, false])("holds a job only with its database, which has run before: %s", (hasRun) => {
    const databases = [["shop_db", { ...(serverOf(task(onData)) ?? expect.unreachable()), hasRun }] as const]
    const job = task({ service: "shop_job", image: "busybox", command: ["true"], ...onData })
    const more = { databases, isSideWork: true, protectedVolumes: new Map([["v", { rivals: [], open: [] }]]) }
    expect(waits(job, [standalone({ ...agent, ...onData })], more)).toBe(!hasRun)
  })

  it.each<[string, boolean, Partial<Writer>, Partial<Writer>, boolean?]>([
    ["an agent", false, onData, { ...agent, ...onData }],
    ["an agent at the first start", true, onData, { ...agent, ...onData }, false],
    ["an agent without a restart policy", true, onData, { ...agent, ...onData, hasRestartPolicy: false }],
    ["an agent beside an unknown image", true, { ...built, ...onData }, { ...agent, ...onData }],
    ["an agent beside Mongo", false, mongo, { ...mongo, ...agent }],
    ["an image that inherits Mongo's volume", true, mongo, { ...mongo, ...built, imageVolumes: ["/data/db"] }],
    ["Valkey beside Redis", true, { image: "redis", ...onVolume("/data") }, { image: "valkey", ...onVolume("/data") }],
  ])("on a protected volume, %s holds the task: %s", (_, expected, own, other, hasRun = true) => {
    const protectedVolumes = new Map([["v", { rivals: [], open: [] }]])
    expect(waits(task(own), [standalone(other)], { protectedVolumes, hasRun })).toBe(expected)
  })
})

describe.each([built, onOfficial])("two replicas of %j", (image) => {
  const app = task({ ...image, service: "shop_app" })
  const databases = [["shop_db", serverOf(task()) ?? expect.unreachable()] as const]

  it("wait for each other", () => expect(waits(app, [app])).toBe(true))
  it("start beside their project's server", () => expect(waits(app, [app, task()])).toBe(false))
  it("start while that is down", () => expect(waits(app, [app], { databases })).toBe(false))
  it("wait beside the server of another directory", () =>
    expect(waits(app, [app, task(at(data, "/srv/other"))])).toBe(true))
})

describe("a database that mounts the home of Postgres", () => {
  const home = at("/var/lib/postgresql")
  const version = (major: number) => ({ ...home, env: [`PGDATA=/var/lib/postgresql/${major}/docker`] })
  const hidden = (volume: string) => ({
    env: [`PGDATA=${data}`],
    mounts: [...home.mounts, { target: data, place: `/${volume}`, isWritable: true, volume }],
  })

  it.each([
    ["waits if neither has PGDATA", true, home, home],
    ["waits if only the other has it", true, home, version(18)],
    ["waits for the same version", true, version(18), version(18)],
    ["starts beside another version", false, version(18), version(19)],
    ["starts if its image's own volume hides the mount", false, hidden("a"), hidden("b")],
  ])("%s", (_, expected, own, other) => {
    expect(waits(task(own), [standalone(other)])).toBe(expected)
  })
})

it("Redis waits only at its first start on a folder, and not for its own project", () => {
  const redis = { image: "redis:7", ...at("/data") }
  expect([
    waits(task(redis), [standalone(redis)], { isNewOnFolder: true }),
    waits(task(redis), [standalone(redis)]),
    waits(task(redis), [task(redis)], { isNewOnFolder: true }),
  ]).toEqual([true, false, false])
})

describe("a job", () => {
  const databases = [["shop_db", serverOf(task()) ?? expect.unreachable()] as const]
  const job = (place: string) => task({ service: "shop_job", image: "alpine", ...at("/files", place) })

  it.each([
    ["waits while its project's database waits", true, job("/srv"), [standalone()]],
    ["starts beside that database itself", false, job("/srv"), [task()]],
    ["starts if both servers run already", false, job("/srv"), [task(), standalone()]],
    ["starts if it writes elsewhere", false, job("/srv/dumps"), [standalone()]],
  ])("%s", (_, expected, own, others) => {
    expect(waits(own, others, { databases, isSideWork: true })).toBe(expected)
  })
})

describe("on a protected volume, a standalone writer", () => {
  const protectedVolumes = new Map([["v", { rivals: [], open: [] }]])
  const own = task({ image: "nginx:1.27", ...onVolume("/site") })
  const tool = { image: "alpine", ...onVolume("/source"), ran: { from: 0, to: 600_000 } }
  const restore = { ...tool, hasRestartPolicy: false }
  const earlier = (to: number, service = "shop_db") => ({ ...own, service, isRunning: false, ran: { from: -1, to } })

  it.each([
    ["holds a task with its image", true, [standalone({ ...tool, image: "nginx:1.25" })]],
    ["holds a task with its mount point", true, [standalone({ ...tool, ...onVolume("/site") })]],
    ["holds none as a backup program there", false, [standalone({ image: "restic/restic", ...onVolume("/site") })]],
    ["holds none with a restart policy", false, [standalone(tool)]],
    ["holds a task without one", true, [standalone(restore)]],
    ["holds it after 59 seconds together", true, [standalone(restore), earlier(59_000)]],
    ["holds none after a minute together", false, [standalone(restore), earlier(60_000)]],
    ["holds it after a minute beside another service", true, [standalone(restore), earlier(60_000, "shop_app")]],
  ])("%s", (_, expected, others) => {
    expect(waits(own, others, { protectedVolumes })).toBe(expected)
  })
})

it("the advice clears a restart policy, so that the container does not return at a boot", () => {
  expect([remedyFor(task(), standalone()), remedyFor(task(), standalone({ hasRestartPolicy: false }))]).toEqual([
    "stop it with 'docker update --restart=no old && docker stop old' on that node",
    "stop it with 'docker stop old' on that node",
  ])
})

describe("the advice", () => {
  const db = task({ name: "shop_db.1", labels: { "com.docker.swarm.service.name": "shop_db" } })
  function adviceFor(own: Partial<Writer>, isSideWork: boolean): string {
    const start = startOf(task(own), { isSideWork })
    return describeObstacle(start, findObstacle(start, [db]) ?? expect.unreachable()).replace(/^.*? runs; /, "")
  }

  it("for a job is to stop and start its project's database", () => {
    expect(adviceFor({ service: "shop_upgrade" }, true)).toBe(
      "stop that database with 'drydock compose stop db'. Then, once this job has finished, run 'drydock compose start db'",
    )
  })

  it("for an unknown image begins with a read-only mount", () => {
    expect(adviceFor({ ...built, service: "other_app", project: "other" }, false)).toMatch(
      /^if this service is no database, make its mount read-only \(:ro\)\. Otherwise remove the service shop_db/,
    )
  })

  it("for a second server does not name one", () => {
    expect(adviceFor({ service: "shop_postgres" }, false)).toMatch(/^remove the service shop_db if/)
  })
})

describe("a container in the database's own image", () => {
  it.each([
    [["crond", "-f"], false],
    [["sh", "-c", "crontab /etc/jobs && exec cron -f"], false],
    [["sh", "-c", "while true; do /scripts/dump.sh; sleep 86400; done"], false],
    [["/load-dump-and-start.sh"], true],
    [["sh", "-c", "crond && exec postgres"], true],
    [["sh", "-c", "crond && /start.sh"], true],
  ])("with the command %j holds the database: %s", (command, holds) => {
    expect(waits(task(), [standalone({ command })])).toBe(holds)
  })

  it("is not taken for a client because its image is named like one", () => {
    expect(waits(task(), [standalone({ image: "example/cron-dump", command: [] })], { hasRun: false })).toBe(true)
  })
})
