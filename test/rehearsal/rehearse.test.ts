import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Result from "effect/Result"
import { describe, expect, it, onTestFinished } from "vitest"
import { statementsOf } from "../../rehearsal/finding.ts"
import { player } from "../../rehearsal/job.ts"
import { openRehearsal } from "../../rehearsal/open.ts"
import { rehearse } from "../../rehearsal/rehearse.ts"
import { runScenarios } from "../../rehearsal/run-scenario.ts"
import { start } from "../../rehearsal/scenario.ts"
import { readRecording } from "../../sim/session/recording.ts"
import { replayRecording } from "../../sim/session/replay.ts"
import { opened } from "./opened.ts"

async function rehearsed(path: string) {
  const report = await rehearse({ ...openRehearsal(path), seed: 1, player })
  const problems = statementsOf(report.findings).flatMap(({ level, text }) =>
    level === "problem" ? [text.replace(/[\d.]+ s/g, "N s")] : [],
  )
  return { ...report, problems }
}

/** A file of its own in a folder that the test's end removes. */
function stackFile(text: string): string {
  const folder = mkdtempSync(join(tmpdir(), "drydock-rehearsal-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, "stack.yml"), text)
  return join(folder, "stack.yml")
}

describe("a rehearsal", () => {
  it("finds the voting app's problems, and after the safe changes only those that its owner has to fix", async () => {
    const { problems, mended, findings } = await rehearsed("examples/voting-app.yml")
    expect(problems).toMatchInlineSnapshot(`
      [
        "db loses its data when its node is lost or drained",
        "vote and worker may not come back after a planned reboot",
        "requests to vote (N s) and result (N s) fail in every update",
        "result (N s) is down when its node is lost or drained, until another node takes over",
        "a bad release takes vote, redis, worker and db down: nothing rolls it back",
        "vote, redis, db and result have no health check, so a release that hangs is rolled out as if it worked",
      ]
    `)
    expect(findings[0]?.proposal?.nodeLabel).toEqual({ label: "db-data", service: "db" })
    expect((await rehearsed(stackFile(mended.text))).problems).toEqual([
      "db loses its data when its node is lost or drained",
      "worker may not come back after a planned reboot",
      "requests to vote (N s) and result (N s) fail in every update",
      "result (N s) is down when its node is lost or drained, until another node takes over",
      "vote, redis, db and result have no health check, so a release that hangs is rolled out as if it worked",
    ])
  })

  it("counts a stack as started only when the managers know that its late health checks pass", () => {
    const { nodes, stack } = opened("services: {web: {image: a/b, healthcheck: {test: probe, interval: 30s}}}", {
      managers: 3,
      workers: 0,
    })
    // With the second seed the check passes just before the rehearsal looks.
    for (const seed of [1, 34]) {
      const [{ services } = {}] = runScenarios({ seed, nodes, stack: stack.specs, scenarios: [start] })
      expect(services).toMatchObject([{ answered: 1 }])
    }
  })

  it("does not count restart attempts that earlier scenarios have used", async () => {
    const deploy =
      "replicas: 3, restart_policy: { max_attempts: 2 }, placement: { constraints: [node.role == manager] }"
    const { problems } = await rehearsed(stackFile(`services: { web: { image: nginx, deploy: { ${deploy} } } }`))
    expect(problems.join()).not.toMatch(/stays down when (its node|all nodes)/)
  })

  it("reports a service that does not start", async () => {
    const { problems } = await rehearsed(stackFile("services: {web: {image: nosuch/image}}"))
    expect(problems).toEqual(["web does not start"])
  })

  it("starts servers that get options only, as their images do", async () => {
    const services = [
      ["redis", "--appendonly yes"],
      ["postgres", "-c max_connections=200"],
      ["mysql", "--skip-log-bin"],
      ["mariadb", "--skip-log-bin"],
      ["mongo", "--quiet"],
    ].map(([image, command]) => `  ${image}: {image: ${image}, command: ${command}}\n`)
    const { problems } = await rehearsed(stackFile(`services:\n${services.join("")}`))
    expect(problems.filter((text) => text.includes("not start"))).toEqual([])
  })

  it("sees a stack come back after a power cut, however long its managers take to elect a leader", async () => {
    const file = stackFile("services: {web: {image: nginx, deploy: {replicas: 3}}}")
    const report = await rehearse({ ...openRehearsal(file), seed: 1, player, as: "swarm" })
    const { services } = report.outcomes.find(({ scenario }) => scenario.kind === "power cut") ?? {}
    expect(services).toMatchObject([{ running: 3, desired: 3 }])
  })

  it("assumes the plugins that the stack's volumes and logs need", async () => {
    const web = "{image: acme/web, volumes: ['data:/data'], logging: {driver: loki}}"
    const text = `services: {web: ${web}}\nvolumes: {data: {driver: rexray/ebs}}`
    const file = stackFile(text)
    expect(openRehearsal(file).assumed).toEqual([
      "every node has the volume plugin rexray/ebs",
      "every node has the log plugin loki",
    ])
    expect((await rehearsed(file)).problems.filter((problem) => problem.includes("start"))).toEqual([])
  })

  it("refuses unknown nodes, images and services in x-rehearsal", () => {
    const plan = "{cluster: {nodes: {worker9: {cpus: 1}}}, images: {acme/api: {startup: 1s}}, calls: {web: [dbb]}}"
    const text = `services: {web: {image: acme/web}, db: {image: postgres}}\nx-rehearsal: ${plan}`
    const file = stackFile(text)
    for (const words of [
      "no node worker9",
      "did you mean worker1",
      "no service has the image acme/api",
      "no service dbb",
    ])
      expect(() => openRehearsal(file)).toThrow(words)
  })

  it("assumes enough nodes with the labels that each service's constraints need", () => {
    const service = (replicas: number, ...constraints: ReadonlyArray<string>) =>
      `{image: shop/web, deploy: {replicas: ${replicas}, placement: {constraints: [${constraints.join(", ")}]}}}`
    const labels = ["node.labels.disk == ssd", "node.labels.zone == a"]
    const services = [
      service(1, ...labels),
      service(2, "node.labels.zone == b"),
      service(1, "node.hostname == worker2"),
    ]
    const file = stackFile(`services: {a: ${services[0]}, b: ${services[1]}, c: ${services[2]}}`)
    expect(openRehearsal(file).assumed).toEqual([
      "worker3 has labels.disk=ssd",
      "worker3 has labels.zone=a",
      "worker1 and worker2 have labels.zone=b",
    ])
    expect(openRehearsal(file).nodes.filter(({ name }) => name === "worker2")).toHaveLength(1)
  })
})

it("a recorded scenario can be replayed, message for message", () => {
  const { nodes, images, stack } = openRehearsal("examples/voting-app.yml")
  const scenario = { kind: "node lost", title: "worker1 is lost", steps: [{ crash: "worker1" }] } as const
  const run = { seed: 1, nodes, images: images ?? [], stack: stack.specs, scenarios: [scenario], record: "test" }
  const recording = Result.getOrThrow(readRecording(runScenarios(run)[0]?.recording ?? ""))
  const replay = replayRecording(recording)
  while (!replay.next().done);
  expect(recording.entries.map(({ input }) => input.type)).toContain("crash")
})
