import { once } from "node:events"
import { createServer, get } from "node:http"
import type { AddressInfo } from "node:net"
import { afterAll, beforeAll, expect, it } from "vitest"
import { type PageServer, serveCluster } from "../../../cli/page/server.ts"

const asked: Array<unknown> = []
const api = createServer((request, response) => {
  asked.push([request.method, request.url, request.headers.origin])
  response.writeHead(200, { "Content-Type": "application/json" })
  if (request.url === "/events") response.write("{")
  else if (request.url === "/broken") response.write("{", () => response.destroy())
  else response.end('{"now":1}')
})
let page: PageServer
let address: string
let token: string

beforeAll(async () => {
  api.listen(0, "127.0.0.1")
  await once(api, "listening")
  page = await serveCluster("dist/web", { hostname: "127.0.0.1", port: (api.address() as AddressInfo).port }, 0)
  const { origin, hash } = new URL(page.url)
  address = origin
  token = hash.replace("#live=", "")
})

afterAll(() => {
  api.close()
})

it("forwards requests with the token to the cluster", async () => {
  const headers = { "X-Drydock-Token": token, Origin: address }
  const response = await fetch(`${address}/api/drydock/status?a=1`, { headers })
  expect(await response.json()).toEqual({ now: 1 })
  expect(asked).toEqual([["GET", "/drydock/status?a=1", undefined]])
})

it("serves on the port that is asked for, or says that it is taken", async () => {
  const { port } = api.address() as AddressInfo
  await expect(serveCluster("dist/web", { hostname: "127.0.0.1", port }, port)).rejects.toThrow(
    `in use 127.0.0.1:${port}`,
  )
})

it("aborts a response when the cluster aborts it", async () => {
  const response = await fetch(`${address}/api/broken`, { headers: { "X-Drydock-Token": token } })
  await expect(response.text()).rejects.toThrow("terminated")
})

it("refuses requests without the right token, and does not forward them", async () => {
  asked.length = 0
  expect((await fetch(`${address}/api/info`)).status).toBe(403)
  expect((await fetch(`${address}/api/info`, { headers: { "X-Drydock-Token": "0".repeat(32) } })).status).toBe(403)
  expect(asked).toEqual([])
})

// Unlike fetch, this sends the path as it is.
it.each(["/../../package.json", "/%2e%2e/%2e%2e/package.json", "/..%2f..%2fpackage.json"])(
  "serves no file outside its folder for %s",
  async (path) => {
    const [response] = await once(get(address, { path }), "response")
    expect(response.resume().statusCode).toBe(404)
  },
)

it("aborts open streams when the server is closed", async () => {
  const response = await fetch(`${address}/api/events`, { headers: { "X-Drydock-Token": token } })
  page.close()
  await expect(response.text()).rejects.toThrow("terminated")
})
