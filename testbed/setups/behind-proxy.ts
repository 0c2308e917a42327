import { type ChildProcess, spawn } from "node:child_process"
import { within } from "../lan.ts"
import type { HostSetup } from "./setup.ts"

const port = 3128

/** Passes on connections, and requests as HTTP has them for proxies. What it was asked for stands on its standard output. */
const proxy = `
const { connect } = require("node:net")
const { createServer, request } = require("node:http")
createServer((asked, answer) => {
  console.log(asked.method + " " + asked.url)
  const { method, headers } = asked
  const passed = request(asked.url, { method, headers }, (found) => {
    answer.writeHead(found.statusCode, found.headers)
    found.pipe(answer)
  })
  passed.on("error", () => answer.writeHead(502).end())
  asked.pipe(passed)
}).on("connect", (asked, client) => {
  console.log("CONNECT " + asked.url)
  const { hostname, port } = new URL("http://" + asked.url)
  const server = connect(Number(port || 80), hostname, () => client.write("HTTP/1.1 200 OK\\r\\n\\r\\n"))
  for (const socket of [client, server]) socket.on("error", () => { client.destroy(); server.destroy() })
  client.pipe(server).pipe(client)
}).listen(${port}, "127.0.0.1")`

const running = new Map<string, { readonly proxy: ChildProcess; readonly asked: Array<string> }>()

/** What the proxy of a host was asked for: "GET http://...". */
export const askedOfProxy = (namespace: string): ReadonlyArray<string> => running.get(namespace)?.asked ?? []

/** The host's engine reaches registries through a proxy alone. */
export const behindProxy: HostSetup = {
  name: "behind-proxy",
  engineFlags: [
    `--http-proxy=http://127.0.0.1:${port}`,
    `--https-proxy=http://127.0.0.1:${port}`,
    "--no-proxy=localhost,127.0.0.0/8",
  ],
  boot: async ({ machine }) => {
    const started = spawn(...within(machine.namespace, process.execPath, ["-e", proxy]), {
      stdio: ["ignore", "pipe", "ignore"],
    })
    const asked: Array<string> = []
    started.stdout.on("data", (lines: Buffer) => asked.push(...lines.toString().trim().split("\n")))
    running.set(machine.namespace, { proxy: started, asked })
  },
  remove: async ({ machine }) => void running.get(machine.namespace)?.proxy.kill(),
}
