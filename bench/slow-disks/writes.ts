import { randomUUID } from "node:crypto"
import { setTimeout as pause } from "node:timers/promises"
import { call } from "../../testbed/api.ts"

export interface Load {
  readonly span_ms: number
  readonly clients: number
}

export interface Writes {
  readonly perSecond: number
  readonly failed: number
  readonly longest_ms: number
}

/** Longer than the timeouts of both orchestrators, so that their own verdicts count. */
const timeout_ms = 60_000

/** Creates a config. Returns whether that was acknowledged. */
export async function write(socket: string, limit_ms = timeout_ms): Promise<boolean> {
  const body = { Name: randomUUID(), Data: "eA==" }
  return (await call(socket, "POST", "/v1.40/configs/create", { body, timeout_ms: limit_ms })).status === 201
}

/** Each client writes to one manager after the other. Writes that have begun are awaited. */
export async function measureWrites(sockets: ReadonlyArray<string>, { span_ms, clients }: Load): Promise<Writes> {
  const started = performance.now()
  let [written, failed, longest_ms] = [0, 0, 0]
  const client = async (first: number): Promise<void> => {
    for (let turn = first; performance.now() - started < span_ms; turn++) {
      const sent = performance.now()
      const isWritten = await write(sockets[turn % sockets.length] ?? "")
      longest_ms = Math.max(longest_ms, performance.now() - sent)
      if (isWritten) written++
      else {
        failed++
        await pause(1_000)
      }
    }
  }
  await Promise.all(Array.from({ length: clients }, (_, at) => client(at)))
  return { perSecond: (written * 1_000) / (performance.now() - started), failed, longest_ms }
}
