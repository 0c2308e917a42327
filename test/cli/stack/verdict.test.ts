import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, describe, expect, it } from "vitest"
import { calls, drydock, type Routes, type World } from "../helper.ts"

const directory = mkdtempSync(join(tmpdir(), "drydock-"))
afterAll(() => rmSync(directory, { recursive: true }))
const file = join(directory, "stack.yml")
writeFileSync(file, "services:\n  web: {image: nginx}\n")

const Labels = { "com.docker.stack.namespace": "shop" }

const web = {
  ID: "web-id",
  Version: { Index: 7 },
  CreatedAt: "2026-01-01T00:00:00Z",
  UpdatedAt: "2026-01-01T00:00:00Z",
  Spec: {
    Name: "shop_web",
    TaskTemplate: { ContainerSpec: { Image: "nginx" } },
    Mode: { Replicated: { Replicas: 1 } },
  },
}

const task = (State: string, more: object = {}) => ({
  ID: "task-id",
  ServiceID: "web-id",
  Spec: web.Spec.TaskTemplate,
  Slot: 1,
  NodeID: "node-id",
  DesiredState: "running",
  Status: { State, Timestamp: "2026-01-01T00:00:00Z", ...more },
})

const node = {
  ID: "node-id",
  Spec: { Availability: "active" },
  Status: { State: "ready" },
  Description: { Hostname: "worker1" },
}

const cluster = (service: object, tasks: ReadonlyArray<object>, more: Routes = {}): Routes => ({
  "GET /info": { body: { Swarm: { ControlAvailable: true } } },
  "GET /networks": { body: [{ Name: "shop_default", Labels }] },
  "GET /services": { body: [] },
  "POST /services/create": { body: { ID: "web-id" } },
  "GET /services/web-id": { body: service },
  "GET /tasks": { body: tasks },
  "GET /nodes": { body: [node] },
  ...more,
})

const deploy = (routes: Routes, argv: ReadonlyArray<string> = [], world: World = {}) =>
  drydock(["stack", "deploy", "--resolve-image", "never", "-c", file, ...argv, "shop"], routes, world)

const failed = task("failed", { Err: "task: non-zero exit (3)", ContainerStatus: { ExitCode: 3 } })
const frame = (line: string): string => `\x01\0\0\0\0\0\0${String.fromCharCode(line.length)}${line}`

describe("a deploy that is waited for", () => {
  it("reports converged when all tasks keep running", async () => {
    const outcome = await deploy(cluster(web, [task("running")]))
    expect(outcome.exitCode).toBe(0)
    expect(outcome.stdout).toMatch(/shop_web: 1 out of 1 tasks\nshop_web: converged\nstack shop: converged \(1 of 1/)
  })

  it.each([
    ["waits for a node", [task("pending", { Err: "no suitable node (insufficient resources on 3 nodes)" })]],
    [
      "fails again and again",
      [
        { ...failed, DesiredState: "shutdown" },
        { ...task("ready"), ID: "next" },
      ],
    ],
  ])("says while it waits why a service does not get further when its task %s", async (_, tasks) => {
    const { stdout } = await deploy(cluster(web, tasks), ["--timeout", "1s"])
    expect(stdout).toMatch(/shop_web: 0 out of 1 tasks: (no suitable node \(insufficient|task: non-zero exit \(3\))/)
  })

  it("prints a short warning for an image whose digest could not be resolved", async () => {
    const { stderr } = await drydock(["stack", "deploy", "-d", "-c", file, "shop"], cluster(web, []))
    expect(stderr).toMatch(/^could not resolve the digest of nginx:latest: .*$/m)
    expect(stderr).not.toContain("could not be accessed")
  })

  it("is not waited for with --detach", async () => {
    expect(calls(await deploy(cluster(web, []), ["--detach"]))).not.toContain("GET /tasks")
  })

  it.each([
    ["paused", 3, "update paused due to failure"],
    ["rollback_completed", 4, "rollback completed"],
  ] as const)(
    "whose update ends %s exits with %i and reports the task, its exit code and its last log lines",
    async (State, status, Message) => {
      const tasks =
        State === "rollback_completed" ? [task("running"), { ...failed, DesiredState: "shutdown" }] : [failed]
      const logs = { "GET /tasks/task-id/logs": { body: frame("cannot bind port 80\n") } }
      // A rollback gives the service another spec than the deploy did.
      const later = {
        ...web,
        Spec: State === "paused" ? web.Spec : { ...web.Spec, Labels },
        UpdateStatus: { State, Message },
      }
      const answers = [web]
      const inspect = { "GET /services/web-id": () => ({ body: answers.shift() ?? later }) }
      const outcome = await deploy(cluster(web, tasks, { ...logs, ...inspect }))
      expect(outcome.exitCode).toBe(status)
      expect(outcome.stderr).toContain(Message)
      expect(outcome.stderr).toContain("task shop_web.1 on worker1: failed, exit code 3: task: non-zero exit (3)")
      expect(outcome.stderr).toContain("  | cannot bind port 80")
    },
  )

  it("shows the error above a long stack trace", async () => {
    const body = frame(`Error: no such module\n${"    at load (app.js:1:1)\n".repeat(12)}Node.js v22\n`)
    const outcome = await deploy(cluster(web, [failed], { "GET /tasks/task-id/logs": { body } }), ["--timeout", "5s"])
    expect(outcome.stderr).toContain(
      "  | Error: no such module\n  |     at load (app.js:1:1)\n  |     ...\n  | Node.js v22\n",
    )
  })

  it("times out if the stack does not converge, and says so if a task has no logs", async () => {
    const outcome = await deploy(cluster(web, [failed]), ["--timeout", "5s"])
    expect(outcome.exitCode).toBe(5)
    expect(outcome.stdout).toContain("stack shop: timed out (0 of 1 services converged)")
    expect(outcome.stderr).toContain("  | (no logs)")
  })

  it("reports a job as completed when its tasks are, and as failed when they fail and are not restarted", async () => {
    const job = {
      ...web,
      Spec: { ...web.Spec, Mode: { ReplicatedJob: { TotalCompletions: 1 } } },
      JobStatus: { JobIteration: { Index: 1 } },
    }
    const done = { ...task("complete"), JobIteration: { Index: 1 }, DesiredState: "complete" }
    expect((await deploy(cluster(job, [done]))).stdout).toContain("stack shop: completed")
    const broken = { ...failed, JobIteration: { Index: 1 }, DesiredState: "complete" }
    const outcome = await deploy(cluster(job, [broken]))
    expect(outcome.exitCode).toBe(2)
    expect(outcome.stderr).toContain("failed: its tasks failed and are not restarted")
  })

  it("stops waiting on SIGINT with exit code 130, and says how to follow the deploy", async () => {
    const onSleep = (count: number, interrupt: () => void) => {
      if (count === 2) interrupt()
    }
    const outcome = await deploy(cluster(web, [task("preparing")]), [], { onSleep })
    expect(outcome.exitCode).toBe(130)
    expect(outcome.stdout).toContain("drydock stack ps shop")
  })
})

describe("stack diff", () => {
  const diff = (present: object, more: Routes = {}) =>
    drydock(["stack", "diff", "-c", file, "shop"], {
      ...cluster(web, [task("running")]),
      "GET /services": { body: [present] },
      ...more,
    })

  const deployed = {
    ...web,
    Spec: {
      ...web.Spec,
      Labels: { "com.docker.stack.image": "nginx", "com.docker.stack.namespace": "shop" },
      EndpointSpec: { Mode: "vip" },
      TaskTemplate: {
        ForceUpdate: 2,
        Networks: [{ Target: "net-id", Aliases: ["web"] }],
        ContainerSpec: {
          Image: `nginx:latest@sha256:${"a".repeat(64)}`,
          Labels: { "com.docker.stack.namespace": "shop" },
          Isolation: "default",
        },
      },
    },
  }
  const networks = { "GET /networks": { body: [{ Name: "shop_default", Id: "net-id", Labels }] } }

  it("says nothing of defaults, digests and IDs, and exits with 0", async () => {
    expect(await diff(deployed, networks)).toMatchObject({
      exitCode: 0,
      stdout: "stack shop: no changes\n",
    })
  })

  it("names each value that changes and the tasks that restart because of it, and exits with 1", async () => {
    const { ContainerSpec } = deployed.Spec.TaskTemplate
    const old = {
      ...deployed,
      Spec: {
        ...deployed.Spec,
        TaskTemplate: { ...deployed.Spec.TaskTemplate, ContainerSpec: { ...ContainerSpec, Env: ["A=1"] } },
      },
    }
    expect(await diff(old, networks)).toMatchObject({
      exitCode: 1,
      stdout:
        '~ service shop_web is updated\n    TaskTemplate.ContainerSpec.Env.A: "1" -> nothing\n' +
        "    restarts shop_web.1 on worker1, because of TaskTemplate.ContainerSpec.Env.A\n",
    })
  })

  it("lists changes that restart no task, and objects that would be created", async () => {
    const scaled = { ...deployed, Spec: { ...deployed.Spec, Mode: { Replicated: { Replicas: 5 } } } }
    expect((await diff(scaled, networks)).stdout).toContain(
      "Mode.Replicated.Replicas: 5 -> 1\n    no task is restarted",
    )
    const nothing = await diff(
      { ...deployed, Spec: { ...deployed.Spec, Name: "shop_old" } },
      { "GET /networks": { body: [] } },
    )
    expect(nothing.stdout).toBe("+ network shop_default is created\n+ service shop_web is created\n")
    expect(nothing.stderr).toContain("service old is not in the files; use --prune to remove it")
  })
})

describe("stack deploy --rotate", () => {
  const rotating = join(directory, "rotating.yml")
  writeFileSync(rotating, "services:\n  web: {image: nginx, configs: [c]}\nconfigs: {c: {file: ./c.txt}}\n")
  writeFileSync(join(directory, "c.txt"), "new")
  const config = (Name: string, text: string) => ({
    ID: `id-${Name}`,
    Version: { Index: 1 },
    Spec: { Name, Labels, Data: Buffer.from(text).toString("base64") },
  })
  const run = (routes: Routes) =>
    drydock(["stack", "deploy", "--resolve-image", "never", "--rotate", "-c", rotating, "shop"], {
      ...cluster(web, [task("running")]),
      ...routes,
    })

  it("creates a version named after its content, moves the service, and removes the old one at the end", async () => {
    let created: { Name?: string } = {}
    const outcome = await run({
      "GET /configs": () => ({
        body: [config("shop_c", "old"), ...(created.Name ? [config(created.Name, "new")] : [])],
      }),
      "POST /configs/create": ({ body }) => {
        created = Object(body)
        return { body: { ID: "new-id" } }
      },
      "DELETE /configs/id-shop_c": {},
    })
    expect(outcome.stderr).not.toContain("rror")
    expect(created.Name).toMatch(/^shop_c\.[0-9a-f]{12}$/)
    const service = outcome.seen.find((seen) => seen.path === "/services/create")?.body
    expect(service).toMatchObject({
      TaskTemplate: { ContainerSpec: { Configs: [{ ConfigName: created.Name, File: { Name: "c" } }] } },
    })
    expect(calls(outcome).findLast((call) => !call.startsWith("GET"))).toBe("DELETE /configs/id-shop_c")
  })

  it("keeps an old one that a service would need again after a rollback", async () => {
    const before = { TaskTemplate: { ContainerSpec: { Configs: [{ ConfigID: "id-shop_c", ConfigName: "shop_c" }] } } }
    let created: { Name?: string } = {}
    const outcome = await run({
      "GET /configs": () => ({
        body: [config("shop_c", "old"), ...(created.Name ? [config(created.Name, "new")] : [])],
      }),
      "POST /configs/create": ({ body }) => {
        created = Object(body)
        return { body: { ID: "new-id" } }
      },
      "GET /services": {
        body: [{ ...web, Spec: { ...web.Spec, Name: "other" }, PreviousSpec: { Name: "shop_web", ...before } }],
      },
    })
    expect(calls(outcome)).toContain("POST /configs/create")
    expect(calls(outcome).filter((call) => call.startsWith("DELETE"))).toEqual([])
  })

  it("creates no new version if the content is unchanged", async () => {
    const outcome = await run({
      "GET /configs": { body: [config("shop_c", "new")] },
    })
    expect(outcome.exitCode).toBe(0)
    expect(calls(outcome)).not.toContain("POST /configs/create")
  })

  it("is suggested when a config's changed content is refused", async () => {
    const outcome = await drydock(["stack", "deploy", "-d", "-c", rotating, "shop"], {
      ...cluster(web, []),
      "GET /configs": { body: [config("shop_c", "old")] },
    })
    expect(outcome.stderr).toContain("--rotate deploys it as a new version")
  })
})
