// The thread that owns a manager's database. SQLite blocks in every flush and checkpoint, and here no heartbeat waits
// for it. Each module that it loads is in memory a second time, so it imports little.
import { setImmediate } from "node:timers/promises"
import { parentPort } from "node:worker_threads"
import { ManagerStorage } from "../../manager/storage/manager-storage.ts"
import { sealingWith } from "../../transport/autolock/sealing.ts"
import { type Call, failureOf, type Operation, type Reply, type Requests, type Results } from "./protocol.ts"

const port = parentPort
if (port === null) throw new Error("this program runs only as a thread of the daemon")

let storage: ManagerStorage | undefined
/** The data of the last `prepare`, until a save has them. */
let preparedData: Uint8Array | undefined

port.on("message", (call: Call | "close") => {
  if (call === "close") {
    storage?.close()
    storage = undefined
    port.close()
    return
  }

  const { id } = call
  execute(call).then(
    (result) => port.postMessage({ id, result } satisfies Reply),
    (error) => port.postMessage({ id, failure: failureOf(error) } satisfies Reply),
  )
})

async function execute(call: Call): Promise<Results[Operation]> {
  if (call.op === "open") return open(call.request)
  const opened = storage
  if (opened === undefined) throw new Error("the database is not open")
  if (call.op === "prepare") {
    const { data } = call.request
    preparedData = data
    return repeat(() => opened.prepare(data))
  }

  for (const { index, changes } of call.request.notes) opened.note(index, changes)
  return call.op === "save" ? save(opened, call.request) : repeat(() => opened.writeRows())
}

function open({ path, key }: Requests["open"]): Results["open"] {
  storage = new ManagerStorage(path, { sealing: sealingWith(key) })
  return { stored: storage.load(), isCopy: storage.isCopy }
}

function save(opened: ManagerStorage, { saves, prepared }: Requests["save"]): Results["save"] {
  const whole = saves.map((one, at) => {
    if (at !== prepared) return one
    if (!one.snapshot || !preparedData) throw new Error("a save refers to a snapshot that was not prepared")
    return { ...one, snapshot: { ...one.snapshot, data: preparedData } }
  })
  const started = performance.now()
  opened.save(whole)
  if (prepared >= 0) preparedData = undefined
  return { took_ms: performance.now() - started, hasRowsLeft: opened.hasRowsLeft }
}

/** Calls `step` until it returns false or the database is closed. Saves that arrive meanwhile run between the steps. */
async function repeat(step: () => boolean): Promise<null> {
  do await setImmediate()
  while (storage !== undefined && step())
  return null
}
