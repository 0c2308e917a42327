// What a container waits for before it starts on data.

import { describe, expect, it } from "vitest"
import { serverOf } from "../../../core/model/data/servers.ts"
import { findObstacle, type Start, type Writer } from "../../../nodes/agent/gate/rules.ts"
import { remedyFor } from "../../../nodes/agent/gate/words.ts"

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

function waits(own: Writer, others: ReadonlyArray<Writer>, more: Partial<Start> = {}): boolean {
  const start = { own, origin: "shop_db", protectedVolumes: new Map(), isNewOnFolder: false, databases: [], ...more }
  return findObstacle(start, others) !== undefined
}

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
    expect(waits(own, others, { databases })).toBe(expected)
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
