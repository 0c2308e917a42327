import { setTimeout as pause } from "node:timers/promises"
import * as api from "../../../../client/api/index.ts"
import { at, type Engine } from "../../../../client/engine-client.ts"
import { branchOf } from "../../../../client/interruptible.ts"
import { stackFilter } from "../../../../client/release/namespace.ts"
import { frames, linesOf } from "../../../../client/stream.ts"
import { messageOf } from "../../../../core/thrown.ts"
import { type LogTarget, serviceTarget } from "../../../logs/task-logs.ts"
import type { LogSubject, ReceivedLine } from "./log.ts"

const query = { stdout: 1, stderr: 1, follow: 1, tail: 200, timestamps: 1, details: 1 }

/** How long lines are batched, so that a busy log does not change the screen's state for each line. */
const batch_ms = 30

/** How often to look for a stack's new services. */
const poll_ms = 2_000

interface Reader {
  readonly engine: Engine
  readonly signal: AbortSignal
  readonly add: (line: ReceivedLine) => void
}

/** Passes on the last lines of a log and all later ones, until it ends, fails or is aborted. */
export async function followLog(
  engine: Engine,
  { type, id }: LogSubject,
  signal: AbortSignal,
  onLines: (lines: ReadonlyArray<ReceivedLine>) => void,
): Promise<void> {
  const batch: Array<ReceivedLine> = []
  const flush = (): void => {
    if (batch.length > 0) onLines(batch.splice(0))
  }
  const add = (line: ReceivedLine): void => {
    if (batch.push(line) === 1) setTimeout(flush, batch_ms)
  }

  const reader = { engine, signal, add }
  try {
    if (type === "stack") await readStack(reader, id)
    else if (type === "service") await read(reader, serviceTarget(id, (await api.inspectService(engine, id)).Spec))
    else {
      const { Spec } = await api.inspectTask(engine, id)
      await read(reader, { path: at("tasks", id, "/logs"), tty: Spec.ContainerSpec?.TTY === true })
    }
  } finally {
    flush()
  }
}

/** Reads the logs of a stack's services. A service whose log fails does not hide the others. */
async function readStack(reader: Reader, stack: string): Promise<void> {
  const { engine, signal, add } = reader
  const known = new Set<string>()
  let open = 0

  for (;;) {
    const services = await api
      .listServices(engine, { filters: [stackFilter(stack)], signal })
      .catch((error: unknown) => {
        // While logs are open, a failed request is ignored, because they outlast an election.
        if (open === 0) throw error
        return []
      })
    for (const { ID, Spec } of services.filter(({ ID }) => !known.has(ID))) {
      known.add(ID)
      open++
      void read(reader, serviceTarget(ID, Spec))
        .catch((error: unknown) => add({ text: `! ${Spec.Name}: ${messageOf(error)}` }))
        .finally(() => open--)
    }
    if (open === 0) return
    await pause(poll_ms, undefined, { signal })
  }
}

async function read({ engine, signal, add }: Reader, { path, tty }: Omit<LogTarget, "digits">): Promise<void> {
  signal.throwIfAborted()
  const body = engine.stream(path, { query, signal: branchOf(signal) })
  if (tty) {
    for await (const line of linesOf(body)) add(parseEntry(line))
    return
  }
  for await (const { data } of frames(body)) {
    const entry = parseEntry(data.toString("utf8").replace(/\n$/, ""))
    for (const text of entry.text.split("\n")) add({ ...entry, text })
  }
}

/** Parses "TIME key=value,key=value TEXT". Anything else is the manager's error. */
function parseEntry(entry: string): ReceivedLine {
  const [prefix, time = "", details = ""] = /^(\d{4}-\S+Z) (\S+) /.exec(entry) ?? []
  if (prefix === undefined) return { text: `! ${entry}` }
  const pairs = new URLSearchParams(details.replaceAll(",", "&"))
  const idOf = (kind: string): string => pairs.get(`com.docker.swarm.${kind}.id`) ?? ""
  return { text: entry.slice(prefix.length), time, serviceId: idOf("service"), taskId: idOf("task") }
}
