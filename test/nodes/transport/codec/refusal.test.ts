import fc from "fast-check"
import { expect, test } from "vitest"
import type { TaskStatus } from "../../../../core/model/task.ts"
import { AttachmentReporter } from "../../../../nodes/agent/attachment-reporter.ts"
import { LogPublisher } from "../../../../nodes/agent/log-publisher.ts"
import { registrable, sendable } from "../../../../nodes/agent/sendable.ts"
import { StatusReporter } from "../../../../nodes/agent/status-reporter.ts"
import { defaultAgentTiming } from "../../../../nodes/agent/timing.ts"
import { dnsNames } from "../../../../nodes/engine/docker/attachments.ts"
import { describeEngine } from "../../../../nodes/engine/docker/describe.ts"
import { LogLines } from "../../../../nodes/engine/docker/log-lines.ts"
import type { AgentMessage } from "../../../../nodes/protocol/dispatcher.ts"
import type { Envelope } from "../../../../nodes/protocol/envelope.ts"
import { decodeEnvelope, encodeEnvelope } from "../../../../nodes/transport/codec/envelope.ts"
import { refusalOf } from "../../../../nodes/transport/codec/refusal.ts"

const refusal = (message: AgentMessage) => refusalOf({ kind: "agent", message })
const character = fc.constantFrom("a", "a", "ü", "例", "\0", "\n", '"', "\ud800")
const textOf = (...lengths: Array<number>) =>
  fc.tuple(character, fc.constantFrom(...lengths)).map(([one, length]) => one.repeat(length))
const text = textOf(1, 20, 256, 257, 5_000)
const times = <Item>(count: number, item: (at: number) => Item) => Array.from({ length: count }, (_, at) => item(at))
const running: TaskStatus = { Timestamp: "2026-01-01T00:00:00Z", State: "running" }

test("an envelope has a refusal exactly if its receiver cannot decode it", () => {
  const envelopes = fc.tuple(textOf(1, 55, 160, 161, 256, 4_096), fc.nat(110)).map(
    ([Err, count]): Array<Envelope> => [
      { kind: "fetch", request: { image: "a", review: times(count, () => Err) } },
      { kind: "agent", message: { type: "heartbeat", session: "s", engineError: Err } },
      {
        kind: "agent",
        message: {
          type: "statuses",
          session: "s",
          batch: 1,
          statuses: times(count, () => ({ taskId: "t", status: { ...running, Err } })),
        },
      },
    ],
  )
  fc.assert(
    fc.property(envelopes, (all) => {
      for (const one of all) expect(!refusalOf(one)).toBe(decodeEnvelope(encodeEnvelope(one), 2 ** 30) !== undefined)
    }),
  )
})

test("an engine registers with all its labels and plugins, or with the reason why it cannot", () => {
  fc.assert(
    fc.property(text, text, fc.constantFrom(0, 1, 300, 1_001), (Name, value, count) => {
      const info = { Name, Architecture: "x86_64", OSType: "linux", NCPU: 2, MemTotal: 1, ServerVersion: "28.5.2" }
      const whole = describeEngine({
        ...info,
        Labels: times(count, (at) => `${at}=${value}`),
        Plugins: { Log: [Name] },
      })
      const { description, error } = registrable(whole)
      expect(
        refusal({ type: "register", attempt: "a", addr: "", description, ...(error && { engineError: error }) }),
      ).toBeUndefined()
      expect(description === whole).toBe(error === undefined)
    }),
    { numRuns: 40 },
  )
})

test("each container is reported with all its names or refused, whatever the others have", () => {
  const container = fc.tuple(text, fc.constantFrom(0, 28, 29, 35), fc.constantFrom("10.0.1.5", "10.0.1,5"))
  fc.assert(
    fc.property(fc.array(container), (containers) => {
      const requests = [...containers, ["site", 28, "10.0.1.9"] as const].map(([alias, count, address], at) => {
        const inspected = { Id: "0123456789abcdef", Name: "/proxy", Config: { Hostname: "0123456789ab" } }
        const names = dnsNames(inspected as never, { Aliases: times(count, (site) => site + alias) } as never)
        return { id: String(at).padStart(25, "0"), network: "front", names, address }
      })
      const reporter = new AttachmentReporter(defaultAgentTiming)
      reporter.set(requests)
      const message = reporter.take(0, "s") ?? expect.unreachable()
      const refused = reporter.takeRefused().map(({ id }) => id)
      expect(refusal(message)).toBeUndefined()
      expect(message).toMatchObject({ put: requests.filter(({ id }) => !refused.includes(id)) })
      expect(refused).not.toContain(requests.at(-1)?.id)
    }),
    { numRuns: 40 },
  )
})

function sentStatuses(statuses: ReadonlyArray<TaskStatus>, isLocal = false) {
  const reporter = new StatusReporter({ ...defaultAgentTiming, gather: 0 })
  for (const [at, status] of statuses.entries()) reporter.put(`t${at}`, status)
  const sent: Array<TaskStatus> = []
  for (let next = reporter.take(0, "s", isLocal); next?.type === "statuses"; next = reporter.take(0, "s", isLocal)) {
    if (!isLocal) expect(refusal(next)).toBeUndefined()
    sent.push(...next.statuses.map(({ status }) => status))
    reporter.confirmed(next.batch)
  }
  return { sent, unsent: reporter.unsent }
}

const withPorts = (count: number, Name = "media"): TaskStatus => ({
  ...running,
  PortStatus: { Ports: times(count, (TargetPort) => ({ Name, TargetPort, Protocol: "udp", PublishMode: "host" })) },
})

test("every state reaches the leader, with any ports and errors", () => {
  fc.assert(
    fc.property(textOf(1, 256, 257), text, fc.constantFrom(1, 1_000, 1_001), fc.nat(3), (name, Err, ports, tasks) => {
      expect(sentStatuses(times(tasks, () => ({ ...withPorts(ports, name), Err }))).sent).toHaveLength(tasks)
    }),
    { numRuns: 15 },
  )
})

test("the leader's own node lists all its ports", () => {
  expect(sentStatuses([withPorts(1_001)], true).sent).toEqual([withPorts(1_001)])
})

test("a status that cannot be cut is named, and keeps no other from being sent", () => {
  expect(sentStatuses([{ ...running, Volumes: [{ Name: "v".repeat(256) }] }, running])).toEqual({
    sent: [running],
    unsent: expect.stringMatching(/^task t0: .*Volumes.0.Name$/),
  })
})

test("reports on volumes are split by their size, and an invalid one is named", () => {
  const sharers = times(20, () => "c".repeat(255))
  const valid = times(299, (at) => ({ name: `v${at}`, id: "1", state: "installed" as const, sharers }))
  const reasons: Array<string> = []
  const reports = [{ name: "a\nb", id: "1", state: "installed" as const }, ...valid]
  const messages = sendable({ type: "volumes", session: "s", reports }, (reason) => reasons.push(reason))
  expect(messages.filter(refusal)).toEqual([])
  expect(messages.flatMap((one) => (one.type === "volumes" ? one.reports : []))).toEqual(valid)
  expect(reasons).toEqual([expect.stringContaining("reports.0.name")])
})

/** What dockerd 28.5 returns with timestamps and the driver json-file, and the text in it. */
function engineLog(lines: ReadonlyArray<string>, tty: boolean, part_bytes: number) {
  const parts = lines.flatMap((line, number) => {
    const bytes = Buffer.from(`${line}\n`)
    return times(Math.ceil(bytes.length / part_bytes), (at) => ({
      time: `2026-01-01T00:00:0${number}.123456789Z `,
      data: bytes.toString("utf8", at * part_bytes, (at + 1) * part_bytes),
    }))
  })
  const frames = parts.flatMap(({ time, data }) => {
    const head = Buffer.of(1, 0, 0, 0, 0, 0, 0, 0)
    head.writeUInt32BE(Buffer.byteLength(time + data), 4)
    return [...(tty ? [] : [head]), Buffer.from(time + data)]
  })
  return { stream: Buffer.concat(frames), text: parts.map(({ data }) => data).join("") }
}

test("lines of any length reach the leader unchanged, with or without a terminal", () => {
  const line = fc
    .tuple(
      fc.constantFrom("x", "\0", "\r█ ", "例", "2026-01-01T00:00:00Z "),
      fc.constantFrom(0, 9, 16_383, 16_384, 16_385, 300_000),
    )
    .map(([unit, length]) => "".padEnd(length, unit))
  const driver = fc.constantFrom([true, 16_384] as const, [false, 16_384] as const, [false, 2 ** 20] as const)
  fc.assert(
    fc.property(
      fc.array(line, { maxLength: 3 }),
      driver,
      fc.integer({ min: 500, max: 70_000 }),
      (lines, [tty, part_bytes], chunk) => {
        const { stream, text } = engineLog(lines, tty, part_bytes)
        const publisher = new LogPublisher({
          newLife: () => "l",
          command: () => 1,
          containerOf: () => "c",
          hasEngine: () => true,
        })
        const options = { follow: true, stdout: true, stderr: true }
        publisher.receive(0, { type: "logs", id: "r", reader: "m", tasks: [{ taskId: "t" }], options })
        publisher.take(0)
        const parser = new LogLines(tty)
        for (let at = 0; at < stream.length; at += chunk)
          publisher.entries(1, parser.take(stream.subarray(at, at + chunk)))

        let received = ""
        for (let [next] = publisher.take(0); next; [next] = publisher.take(0)) {
          expect(refusal(next)).toBeUndefined()
          for (const { entries } of next.batch.parts) for (const { data } of entries) received += data
          publisher.receive(0, { type: "log-ack", id: "r", ack: { batchId: next.batch.batchId, resume: [] } })
        }
        return Buffer.from(received, "latin1").toString() === text
      },
    ),
    { numRuns: 60 },
  )
})
