// One member of three, with a replicated map behind HTTP: node server.js ID [FOLDER] [PORT]
//   curl -X PUT -d blue 127.0.0.1:7101/color     writes, at any member
//   curl 127.0.0.1:7102/color                    reads the latest value, at any member
//   curl 127.0.0.1:7103                          shows the leader
import { createServer, type IncomingMessage, type ServerResponse } from "node:http"
import { text } from "node:stream/consumers"
import { connect, NotAppliedError, OutcomeUnknownError, serve } from "@drydock/raft/serve"
import { kv } from "./machine.ts"

const id = Number(process.argv[2] ?? 1)
const folder = process.argv[3] ?? "."
const port = Number(process.argv[4] ?? 7100)
const members = Object.fromEntries([1, 2, 3].map((member) => [member, `ws://127.0.0.1:${port + 10 + member}`]))

const server = await serve(kv, { id, members, folder })
const { call } = connect(kv, { members, first: id })

async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const key = (request.url ?? "/").slice(1)
  if (request.method === "PUT") {
    await call.put(key, await text(request))
    response.end()
  } else if (key === "") {
    response.end(JSON.stringify({ id, pid: process.pid, leader: server.status().leader }))
  } else {
    const value = await call.get(key)
    response.writeHead(value === undefined ? 404 : 200).end(value)
  }
}

function errorStatus(error: unknown): number {
  if (error instanceof NotAppliedError) return 503
  return error instanceof OutcomeUnknownError ? 504 : 500
}

createServer((request, response) => {
  answer(request, response).catch((error: unknown) => response.writeHead(errorStatus(error)).end(String(error)))
}).listen(port + id, "127.0.0.1")
process.on("disconnect", () => process.exit()) // main.ts has exited
