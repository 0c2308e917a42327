import { describe, expect, it } from "vitest"
import type { Cluster } from "../../../../sim/index.ts"
import { deployed, history, onWorkers, setContainer, why } from "./helper.ts"

const web = `web: { image: "nginx:1.26", healthcheck: { test: "true", interval: 1s }, deploy: { ${onWorkers} } }`
const task = (cluster: Cluster) => cluster.running("s_web")[0]
const hostOf = (cluster: Cluster) =>
  cluster.nodes().find(({ ID }) => ID === task(cluster)?.NodeID)?.Description.Hostname ?? ""

describe("why a task was replaced", () => {
  it.each<[string, (cluster: Cluster, host: string) => void, RegExp]>([
    ["a cut", (cluster, host) => cluster.isolate(host), /because HOST .*missed its heartbeats for \d+ s$/],
    ["a crash", (cluster, host) => cluster.crash(host), /because HOST .*missed its heartbeats for \d+ s$/],
    ["a drain", (cluster, host) => cluster.drain(host), /because HOST was drained$/],
    [
      "an exit",
      (cluster) => cluster.failTask(task(cluster), { exitCode: 3 }),
      /because it exited with code 3 on HOST$/,
    ],
    ["a lack of memory", (cluster) => cluster.oomKill(task(cluster)), /because it ran out of memory on HOST$/],
    [
      "a hang",
      (cluster) => cluster.hangTask(task(cluster)),
      /failed its health check on HOST: Health check exceeded timeout/,
    ],
    ["a dead engine", (cluster, host) => cluster.stopEngine(host), /because the Docker engine of HOST was down$/],
    [
      "a reboot",
      (cluster, host) => {
        cluster.crash(host)
        cluster.start(host)
      },
      /because its container stopped while HOST or its daemon was down$/,
    ],
  ])("names %s", (_, inject, expected) => {
    const cluster = deployed(web)
    const host = hostOf(cluster)
    const old = task(cluster)?.ID ?? ""
    inject(cluster, host)
    cluster.run("150s")
    const pattern = new RegExp(expected.source.replace("HOST", host))
    expect(why(cluster, "s_web.1")[0]).toMatch(pattern)
    for (const lines of [why(cluster, "s_web"), why(cluster, old), why(cluster, host), history(cluster)])
      expect(lines).toContainEqual(expect.stringMatching(pattern))
  })

  it("does not blame an operator for an exit code that only looks like a kill", () => {
    const cluster = deployed(web)
    cluster.failTask(task(cluster), { exitCode: 137 })
    cluster.run("30s")
    expect(why(cluster, "s_web.1")[0]).toMatch(/exited with code 137 on worker\d$/)
  })

  it("says that a task's state is unknown while its node has not found the new leader", () => {
    const cluster = deployed(web)
    const host = hostOf(cluster)
    cluster.crash(cluster.leader() ?? "")
    cluster.freeze(host)
    cluster.runUntil(() => cluster.leader() !== undefined && cluster.node(host).Status.State === "unknown")
    expect(why(cluster, "s_web.1").join("\n")).toMatch(/is unknown.* the node has not connected to the new leader yet$/)
  })

  it("quotes a failed health check without the task's secrets, and counts a crash loop", () => {
    const check = `{ test: 'echo "no login with $$DB_PASSWORD at pg://me:other1@db"; exit 1', interval: 1s, retries: 1 }`
    const cluster = deployed(`web: { image: nginx, environment: { DB_PASSWORD: hunter22 }, healthcheck: ${check} }`, {
      converge: false,
    })
    cluster.run("60s")
    const lines = why(cluster, "s_web")
    expect(lines[0]).toBe("s_web has 0 of 1 task running")
    expect(lines.find((line) => line.startsWith("s_web.1"))).toMatch(
      /failed its health check on \w+: no login with \*\*\* at pg:\/\/me:\*\*\*@db \(exit code 1\) \(\d+ times\)$/,
    )
    expect(history(cluster, "s_web")).toHaveLength(2)
  })

  it("hides a password that the engine quotes from the command", () => {
    const cluster = deployed(`web: { image: busybox, command: ["nosuch --port=1 --password=hunter22"] }`, {
      converge: false,
    })
    cluster.run("10s")
    expect(why(cluster, "s_web")[1]).toContain("nosuch --port=1 --password=***")
    expect([...why(cluster, "s_web"), ...history(cluster)].join()).not.toContain("hunter22")
  })

  it("describes one of the replicas that fail in the same way", () => {
    const cluster = deployed(`web: { image: busybox, command: "false", deploy: { replicas: 6 } }`, { converge: false })
    cluster.run("18s")
    expect(why(cluster, "s_web")).toEqual([
      "s_web has 0 of 6 tasks running",
      expect.stringMatching(/^s_web keeps failing: it exited with code 1 on/),
      expect.stringMatching(/^ {2}task s_web.\d on \w+: failed, exit code 1/),
      expect.stringMatching(/^ {2}fix: /),
      expect.stringMatching(/^s_web.1 .* because it exited with code 1 on \w+ \(\d times\)$/),
      expect.stringMatching(/^ {2}s_web.1 is waiting on \w+ for its restart delay/),
      "  s_web.2, s_web.3 and 3 more failed in the same way",
      "s_web was created with busybox:latest and 6 replicas (revision 1)",
    ])
  })

  it("gives the engine's reason for a failed pull, and keeps Docker's error in the task", () => {
    const cluster = deployed(web)
    for (const host of ["worker1", "worker2"]) cluster.setRegistry(host, { reachable: false })
    setContainer(cluster, "s_web", { Image: "nginx:1.27" })
    cluster.run("3s")
    expect(why(cluster, "s_web")).toContainEqual(
      expect.stringMatching(/^the update of s_web was paused because worker\d could not pull s_web.1's image: \S/),
    )
    const statuses = cluster.request({ op: "task.list", filters: {} }).map(({ Status }) => Status)
    expect(statuses).toContainEqual(expect.objectContaining({ Err: "No such image: nginx:1.27" }))
    expect(JSON.stringify(statuses)).not.toContain("Failure")
  })

  it("follows an automatic rollback to the task that failed", () => {
    const cluster = deployed(`web: { image: nginx, deploy: { update_config: { failure_action: rollback } } }`)
    setContainer(cluster, "s_web", { Command: ["sh", "-c", "exit 7"] })
    cluster.run("60s")
    expect(why(cluster, "s_web")).toEqual([
      "s_web has 1 of 1 task running",
      expect.stringMatching(/^the update of s_web was rolled back: it exited with code 7 on/),
      expect.stringMatching(/^ {2}task s_web.1 on \w+: failed, exit code 7/),
      expect.stringMatching(/^ {2}fix: /),
      expect.stringMatching(/^s_web.1 was created on \w+ because s_web was rolled back \(revision 3\)$/),
      expect.stringMatching(
        /^ {2}s_web was rolled back to revision 1 \(now revision 3\) because s_web.1 exited with code 7 on/,
      ),
    ])
  })

  it("blames the update, not the scaling that came while it ran", () => {
    const cluster = deployed(`web: { image: "nginx:1.26", deploy: { replicas: 2, update_config: { delay: 10s } } }`)
    setContainer(cluster, "s_web", { Image: "nginx:1.27" })
    cluster.run("3s")
    cluster.scale("s_web", 3)
    cluster.converge()
    expect(why(cluster, "s_web.2")[0]).toMatch(/because s_web was updated \(revision 2\)$/)
    expect(why(cluster, "s_web.3")[0]).toMatch(/because s_web was scaled \(revision 3\)$/)
  })

  it("says when the restart policy gives up, and why a task is pending", () => {
    const once = `once: { image: busybox, command: "sh -c 'exit 2'", deploy: { restart_policy: { condition: none } } }`
    const stuck = "stuck: { image: nginx, deploy: { placement: { constraints: [node.labels.gpu == yes] } } }"
    const cluster = deployed(`${once}, ${stuck}`, { converge: false })
    cluster.run("20s")
    expect(why(cluster, "s_once")).toContain(
      "  s_once.1 is not replaced because its restart policy allows no further attempt",
    )
    expect(why(cluster, "s_stuck")).toContainEqual(expect.stringMatching(/^ {2}s_stuck.1 is pending: no suitable node/))
  })

  it("knows the tasks of a global service by their nodes", () => {
    const cluster = deployed("agent: { image: nginx, deploy: { mode: global } }")
    cluster.drain("worker1")
    cluster.run("10s")
    cluster.activate("worker1")
    cluster.converge()
    const lines = why(cluster, "s_agent.worker1")
    expect(lines[0]).toBe("s_agent.worker1 was created on worker1 because worker1 became eligible for it")
    expect(lines.at(-1)).toBe("  s_agent.worker1 was stopped because worker1 was drained")
  })

  it("names a node that got a global service's task while it was joining", () => {
    const cluster = deployed("agent: { image: nginx, deploy: { mode: global } }")
    cluster.addHost("worker9")
    cluster.join("worker9", "worker")
    cluster.run("10s")
    const created = "s_agent.worker9 was created on worker9 because worker9 became eligible for it"
    expect(why(cluster, "s_agent.worker9")[0]).toBe(created)
    expect(history(cluster, "s_agent")).toContain(created)
  })
})

it("why answers under the next leader for a task and a service that were removed, and refuses an unknown name", () => {
  const cluster = deployed(web)
  const old = task(cluster)?.ID ?? ""
  cluster.failTask(task(cluster), { exitCode: 3 })
  cluster.converge()
  cluster.removeStack("s")
  cluster.run("20s")
  cluster.crash(cluster.leader() ?? "")
  cluster.run("5s")
  expect(cluster.tasks()).toEqual([])
  expect(why(cluster, old.slice(0, 12))).toEqual([
    `${old.slice(0, 12)} does not exist any more`,
    expect.stringMatching(/because it exited with code 3/),
  ])
  expect(why(cluster, "s_web")).toContain("s_web was removed")
  expect(() => why(cluster, "nothing")).toThrow("no such service, task or node: nothing")
})
