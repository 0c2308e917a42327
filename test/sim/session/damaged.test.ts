import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Result from "effect/Result"
import fc from "fast-check"
import { afterAll, expect, it } from "vitest"
import { replayFile } from "../../../cli/watch/replay.ts"
import { CliError } from "../../../client/errors.ts"
import { crc32 } from "../../../core/platform/checksum.ts"
import { LiveSession } from "../../../sim/session/live-session.ts"
import { readRecording } from "../../../sim/session/recording.ts"
import { defaultStart } from "../../../sim/world/world.ts"
import { damaged, depths } from "../../support/damage.ts"
import { randomRuns } from "../../support/runs.ts"

const folder = mkdtempSync(join(tmpdir(), "drydock-damaged-"))
afterAll(() => rmSync(folder, { recursive: true }))

function record(): string {
  const lines: string[] = []
  const options = { seed: "a", managers: 1, workers: 1, start: defaultStart, program: "0.0.1" }
  const session = new LiveSession({ ...options, record: (line) => lines.push(line) > 0 })
  session.form()
  session.createService({ Name: "web", Labels: { a: "b" }, TaskTemplate: { ContainerSpec: { Image: "nginx" } } })
  session.act({ do: "engine-down", host: "worker1" })
  session.apply({ type: "create", host: "spare", size: { NanoCPUs: 1e9 } })
  session.run(500)
  session.recordCheckpoint()
  return lines.join("")
}

const whole = record()

/** With the checksums of its present content: what an editor, or a faulty writer, leaves. */
function resealed(text: string): string {
  let crc = 0
  return text.replace(/^(.*),"crc":"\w{8}"\}$/gm, (_, content: string) => {
    crc = crc32(content, crc)
    return `${content},"crc":"${crc.toString(16).padStart(8, "0")}"}`
  })
}

async function replaysOrIsRefused(text: string): Promise<void> {
  const path = join(folder, "run.jsonl")
  writeFileSync(path, text)
  await replayFile(path).catch((error) => {
    if (!(error instanceof CliError)) throw error
    expect(error.message).toContain(path)
  })
}

it("a damaged recording is refused with its line, or read up to where it was cut off", () => {
  const { entries } = Result.getOrThrow(readRecording(whole))
  fc.assert(
    fc.property(damaged(whole, [...'[]{}:,"\n1']), (text) => {
      const read = readRecording(text)
      if (Result.isFailure(read)) expect(read.failure.line).toBeGreaterThan(0)
      else expect(read.success.entries).toEqual(entries.slice(0, read.success.entries.length))
    }),
    { numRuns: randomRuns(2_000) },
  )
})

it("a recording with right checksums and a wrong value is replayed or refused, and never crashes", async () => {
  const values = [...whole.matchAll(/(?<=":)("[^"]*"|\d+|\{[^{}]*\})/g)]
  const other = fc.constantFrom("null", "[]", "{}", '"x"', "-1", "0", "true", '{"op":"none"}')
  await fc.assert(
    fc.asyncProperty(fc.constantFrom(...values.keys()), other, (place, value) => {
      const { index = 0, 0: old = "" } = values[place] ?? {}
      return replaysOrIsRefused(resealed(whole.slice(0, index) + value + whole.slice(index + old.length)))
    }),
    { numRuns: randomRuns(100) },
  )
})

it("a recording with deeply nested values is replayed or refused, and never crashes", async () => {
  for (const depth of depths) {
    const nested = `${'{"a":'.repeat(depth)}1${"}".repeat(depth)}`
    for (const value of ['{"a":"b"}', '"a"', '"nginx"'])
      await replaysOrIsRefused(resealed(whole.replace(value, nested)))
    await replaysOrIsRefused(resealed(whole.replace('"version":4', `"version":${nested}`)))
  }
})
