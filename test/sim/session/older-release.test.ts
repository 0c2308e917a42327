import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import * as Result from "effect/Result"
import { afterAll, describe, expect, it } from "vitest"
import { replayFile } from "../../../cli/watch/replay.ts"
import { drydockVersion } from "../../../core/version.ts"
import type { ControlRequest } from "../../../nodes/manager/controlapi/request.ts"
import { RecordingWriter, readRecording } from "../../../sim/session/recording.ts"
import { runOfRecording } from "../../../sim/session/run.ts"
import { packedRun, readLink } from "../../../sim/session/run-link.ts"
import { sharedRun } from "../../../sim/session/sharing/share.ts"
import type { Input } from "../../../sim/world/input.ts"
import { PageCluster } from "../../../web/simulation/page-cluster.ts"
import { keptFile } from "../../releases/kept-file.ts"

const keptOf = (release: string): string =>
  fileURLToPath(new URL(`../../releases/${release}/recording.jsonl`, import.meta.url))
const kept = keptOf("0.1.0")
const folder = mkdtempSync(join(tmpdir(), "drydock-older-"))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** The kept recording as it would be of that release, with more inputs at its end, a second apart. */
function recordedBy(program: string, ...inputs: Input[]): string {
  const { options, entries, end } = Result.getOrThrow(readRecording(readFileSync(kept, "utf8")))
  const writer = new RecordingWriter()
  const lines = [writer.header(options, program), ...entries.map((entry) => writer.entry(entry))]
  const after = (seconds: number) => ({ event: end.event + seconds, at: end.at + 1_000 * seconds })
  const more = inputs.map((input, i) => writer.entry({ ...after(i), input }))
  const path = join(folder, `${program}-${inputs.length}.jsonl`)
  writeFileSync(path, [...lines, ...more, writer.checkpoint({ ...after(inputs.length), digest: "0" })].join(""))
  return path
}

describe("a recording of another release", () => {
  it("is replayed, with a warning that names both versions", async () => {
    const { end, warning, readHistory } = await replayFile(kept)
    expect(warning).toContain("drydock 0.1.0 or 0.2.0 recorded it")
    expect(warning).toContain(`this is ${drydockVersion}`)
    const replicas = end.status.services.map(({ Spec }) => [Spec.Name, Spec.Mode?.Replicated?.Replicas ?? 1])
    expect(Object.fromEntries(replicas)).toEqual({
      shop_db: 1,
      shop_redis: 1,
      shop_result: 1,
      shop_worker: 1,
      shop_vote: 4,
    })
    expect((await readHistory({ at: 0 })).status.services).toEqual([])
  })

  it("replays its users' changes to services, nodes and hosts", async () => {
    const { end, readHistory } = await replayFile(keptOf("0.2.0"))
    const vote = end.status.services.find(({ Spec }) => Spec.Name === "shop_vote")?.Spec
    expect(vote).toMatchObject({
      Mode: { Replicated: { Replicas: 3 } },
      TaskTemplate: { ContainerSpec: { Env: ["A=b"] } },
    })
    const drained = end.status.nodes.filter(({ Spec }) => Spec.Availability === "drain")
    expect(drained.map(({ Description }) => Description.Hostname)).toEqual(["worker1"])
    expect(end.status.services.map(({ Spec }) => Spec.Name)).not.toContain("extra")
    expect(end.status.events.map(({ text }) => text).join("\n")).toMatch(/worker2.*crash/)
    expect((await readHistory({ at: 0 })).status.services).toEqual([])
  })

  it.each([
    ["0.5.0", "recording-project.jsonl", "47d906155d2"],
    ["0.6.0", "recording.jsonl", "10f87dc6ec13"],
    ["0.7.0", "recording.jsonl", "7ee7971c983a"],
    ["0.8.0", "recording.jsonl", "febdd72705a4"],
    ["0.9.0", "recording.jsonl", "82e4304dc4fd"],
    ["0.10.0", "recording.jsonl", "2d9e322ac493"],
    ["0.11.0", "recording.jsonl", "5d6c42db2010"],
    ["0.12.0", "recording.jsonl", "67735e1fa2ad"],
    ["0.13.0", "recording.jsonl", "c970039367a8"],
    ["0.14.0", "recording.jsonl", "5fd38cac3c9b"],
    ["0.15.0", "recording.jsonl", "e4bd01e83412"],
  ])("of %s ends with the deployed project and the rollback that its screen showed", async (release, name, tag) => {
    const { services } = (await replayFile(`test/releases/${release}/${name}`)).end.status
    const images = services.map(({ Spec }) => [Spec.Name, Spec.TaskTemplate.ContainerSpec?.Image?.split("@")[0]])
    expect(Object.fromEntries(images)).toMatchObject({
      notes_app: expect.stringContaining(`drydock.invalid/notes/app:${tag}`),
      notes_site: "nginx:1.27",
      shop_vote: "nginx:1.26",
    })
  })

  it.each(["0.7.0", "0.8.0", "0.9.0", "0.10.0", "0.11.0", "0.12.0", "0.13.0", "0.14.0", "0.15.0"])(
    "of %s with requests to a published port ends with its rollback",
    async (release) => {
      const { services } = (await replayFile(keptFile(release, "recording-ports.jsonl"))).end.status
      expect(services).toMatchObject([
        { Spec: { Name: "site_web", TaskTemplate: { ContainerSpec: { Image: "nginx:1.26" } } } },
      ])
    },
  )

  it("of 0.11.0 with generic resources, a bandwidth and a range of ports ends with its update", async () => {
    const { services } = (await replayFile("test/releases/0.11.0/recording-confirmation.jsonl")).end.status
    expect(services.find(({ Spec }) => Spec.Name === "site_web")).toMatchObject({
      Spec: { TaskTemplate: { ContainerSpec: { Image: "nginx:1.27" } } },
      UpdateStatus: { State: "completed" },
    })
  })

  it.each([
    ["0.12.0", "swarm"],
    ["0.12.0", "kill-daemon"],
    ["0.13.0", "swarm"],
    ["0.13.0", "kill-daemon"],
    ["0.14.0", "swarm"],
    ["0.14.0", "kill-daemon"],
    ["0.15.0", "swarm"],
    ["0.15.0", "kill-daemon"],
  ])("of %s in which a daemon is down (%s) ends with its update", async (release, name) => {
    const { services } = (await replayFile(keptFile(release, `recording-${name}.jsonl`))).end.status
    expect(services).toMatchObject([{ Spec: { TaskTemplate: { ContainerSpec: { Image: "nginx:1.27" } } } }])
  })

  it.each(["0.14.0", "0.15.0"])(
    "of %s in which the node of an unlabelled volume crashes ends with its service waiting",
    async (release) => {
      const { tasks } = (await replayFile(keptFile(release, "recording-guarded.jsonl"))).end.status
      const wanted = tasks.filter(({ DesiredState }) => DesiredState === "running")
      expect(wanted.map(({ Status }) => Status.State)).toEqual(["pending"])
    },
  )

  it.each(["0.13.0", "0.14.0", "0.15.0"])("of %s with clean stops ends with its service down", async (release) => {
    const { tasks } = (await replayFile(keptFile(release, "recording-clean-stop.jsonl"))).end.status
    expect(tasks.map(({ Status }) => Status.State)).toEqual(["complete"])
  })

  it("of 0.4.0 ends with the services, the rollback and the drained node that its screen showed", async () => {
    const { services, nodes } = (await replayFile(keptOf("0.4.0"))).end.status
    const images = services.map(({ Spec }) => [Spec.Name, Spec.TaskTemplate.ContainerSpec?.Image?.split("@")[0]])
    expect(Object.fromEntries(images)).toEqual({
      shop_db: "postgres:15-alpine",
      shop_migrate: "alpine:3.20",
      shop_redis: "redis:alpine",
      shop_result: "nginx:1.27",
      shop_vote: "nginx:1.27",
      web: "nginx:1.27",
    })
    const drained = nodes.filter(({ Spec }) => Spec.Availability === "drain")
    expect(drained.map(({ Description }) => Description.Hostname)).toEqual(["worker2"])
  })

  it("of 0.3.0 ends with the services and the drained node that its screen showed", async () => {
    const { end } = await replayFile(keptOf("0.3.0"))
    const replicas = end.status.services.map(({ Spec }) => [Spec.Name, Spec.Mode?.Replicated?.Replicas ?? 1])
    expect(Object.fromEntries(replicas)).toEqual({
      shop_db: 1,
      shop_redis: 1,
      shop_result: 1,
      shop_vote: 5,
      shop_worker: 1,
      web: 3,
    })
    const drained = end.status.nodes.filter(({ Spec }) => Spec.Availability === "drain")
    expect(drained.map(({ Description }) => Description.Hostname)).toEqual(["worker2"])
  })

  it("in a link is shown in the page", async () => {
    const recording = Result.getOrThrow(readRecording(readFileSync(kept, "utf8")))
    const page = await PageCluster.open(runOfRecording(recording))
    page.suspend()
    expect(page.fidelity).toBe("redone")
    expect(page.status().services.map(({ Spec }) => Spec.Name)).toContain("shop_vote")
  })

  it("that refers to an ID that cannot be mapped is refused, with both versions and advice", async () => {
    const request = { op: "service.remove", name: "9vumjqipnbx6ifmbmp6oqe5t9" } as const
    const path = recordedBy("0.1.0", { type: "request", host: "manager1", request })
    await expect(replayFile(path)).rejects.toThrow(
      new RegExp(`drydock 0.1.0 or 0.2.0 recorded it, and this is ${drydockVersion}.*replay it with the release`),
    )
  })

  it("that only reads an unknown ID is replayed", async () => {
    const request = { op: "service.inspect", name: "9vumjqipnbx6ifmbmp6oqe5t9", insertDefaults: false } as const
    const { warning } = await replayFile(recordedBy("0.1.0", { type: "request", host: "manager1", request }))
    expect(warning).toContain("the same requests were made again")
  })

  it("creates a service with the network and the secret that had other IDs in that release", async () => {
    const unknown = "9vumjqipnbx6ifmbmp6oqe5t9"
    const File = { Name: "key", UID: "0", GID: "0", Mode: 0o444 }
    const ContainerSpec = { Image: "nginx", Secrets: [{ SecretID: unknown, SecretName: "key", File }] }
    const requests: ControlRequest[] = [
      { op: "secret.create", spec: { Name: "key", Data: "eA==" } },
      { op: "network.inspect", name: "shop_frontend", node: "", verbose: false },
      {
        op: "service.create",
        spec: { Name: "late", TaskTemplate: { ContainerSpec, Networks: [{ Target: unknown }] } },
      },
    ]
    const inputs = requests.map((request): Input => ({ type: "request", host: "manager1", request }))
    const { end } = await replayFile(recordedBy("0.1.0", ...inputs))
    expect(end.status.services.map(({ Spec }) => Spec.Name)).toContain("late")
  })

  it("is refused with this version's number if this version recorded it and the replay differs", async () => {
    await expect(replayFile(recordedBy(drydockVersion))).rejects.toThrow(
      `although this version (${drydockVersion}) recorded it`,
    )
  })

  it("in format 2 keeps its timeouts, deploys and faults of messages", async () => {
    const { options, entries, end } = Result.getOrThrow(readRecording(readFileSync(keptOf("0.5.0"), "utf8")))
    expect(options.raftTiming).toEqual({ election_ms_max: 700 })
    const kinds = entries.map(({ input }) => (input.type === "request" ? input.request.op : input.type))
    expect(kinds).toEqual(expect.arrayContaining(["stack.deploy", "messages", "rejoin"]))
    // As a release with other digests reads it.
    const writer = new RecordingWriter()
    const lines = [writer.header(options, "0.4.9"), ...entries.map((entry) => writer.entry(entry))]
    const path = join(folder, "format-2.jsonl")
    writeFileSync(path, [...lines, writer.checkpoint({ ...end, digest: "0" })].join(""))
    const { services } = (await replayFile(path)).end.status
    expect(services.map(({ Spec }) => [Spec.Name, Spec.Mode?.Replicated?.Replicas])).toEqual([["shop_web", 2]])
  })

  it("in a later format is refused, with both versions and advice", async () => {
    const path = join(folder, "later.jsonl")
    writeFileSync(path, `{"drydock":"session","version":9,"program":"7.0.0"}\n`)
    await expect(replayFile(path)).rejects.toThrow(
      new RegExp(`drydock 7.0.0 recorded it, and this is ${drydockVersion}: replay it with the release`),
    )
  })
})

it.each([
  ["0.14.0", ["db 1", "web 3"]],
  ["0.15.0", ["site_cache 1", "site_web 3"]],
])("a link that %s has made opens with its services and its crashed node", async (release, running) => {
  const run = await readLink(readFileSync(keptFile(release, "link.txt"), "utf8").trim())
  if (typeof run === "string") throw new Error(run)
  const page = await PageCluster.open(run)
  page.suspend()
  const { services, hosts } = page.scene()
  expect(page.fidelity).not.toBe("other")
  expect(services.map(({ name, done }) => `${name} ${done}`)).toEqual(running)
  expect(hosts.filter(({ isDown }) => isDown).map(({ name }) => name)).toEqual(["worker2"])
})

it.each([
  ["stand-ins", ["cache 2"], undefined],
  [
    "differences",
    ["cache 1", "web 0"],
    ["web does not work in the link, but does in the original run. The link lacks the contents of its configs."],
  ],
])("a link of 0.15.0 with %s opens with its services, and says what differs", async (name, running, warnings) => {
  const run = await readLink(readFileSync(keptFile("0.15.0", `link-${name}.txt`), "utf8").trim())
  if (typeof run === "string") throw new Error(run)
  const page = await PageCluster.open(run)
  page.suspend()
  expect(page.fidelity).not.toBe("other")
  expect(page.scene().services.map(({ name, done }) => `${name} ${done}`)).toEqual(running)
  expect(run.warnings).toEqual(warnings)
})

it.each(["recording", "recording-ports", "recording-guarded", "recording-kill-daemon"])(
  "%s of 0.15.0 can be shared as a link, with and without values",
  async (name) => {
    const recording = Result.getOrThrow(readRecording(readFileSync(keptFile("0.15.0", `${name}.jsonl`), "utf8")))
    const original = await PageCluster.open(runOfRecording(recording))
    original.suspend()
    for (const includesValues of [false, true]) {
      const link = await readLink(await packedRun(sharedRun(original.run, { includesValues })))
      if (typeof link === "string") throw new Error(link)
      const page = await PageCluster.open(link)
      page.suspend()
      expect(page.fidelity).toBe("same")
      // Only the first has images that a deploy has shipped, which no link has.
      expect(link.warnings !== undefined).toBe(name === "recording")
    }
  },
)
