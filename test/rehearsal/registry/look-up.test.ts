import { createServer, type RequestListener } from "node:http"
import type { AddressInfo } from "node:net"
import { text } from "node:stream/consumers"
import { expect, it, onTestFinished, vi } from "vitest"
import type { Engine } from "../../../client/engine-client.ts"
import { lookUpImages } from "../../../rehearsal/registry/look-up.ts"

/** "127.0.0.1:PORT" of a registry that answers so. */
async function registry(answer: RequestListener): Promise<string> {
  const server = createServer(answer)
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done))
  onTestFinished(() => {
    server.closeAllConnections()
    server.close()
  })
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

const Healthcheck = { Test: ["CMD", "ready"] }

it("an anonymous token is enough to look up whether an image exists, and its config", async () => {
  const host = await registry((request, response) => {
    const { url = "", headers } = request
    const say = (body: object) => response.end(JSON.stringify(body))
    if (url.startsWith("/token?scope=pull")) return say({ token: "t" })
    if (headers.authorization !== "Bearer t") {
      response.writeHead(401, { "www-authenticate": `Bearer realm="http://${headers.host}/token",scope="pull"` })
      return response.end()
    }
    if (url === "/v2/shop/web/manifests/1")
      return say({ manifests: [{ digest: "sha256:a", platform: { os: "linux" } }] })
    if (url === "/v2/shop/web/manifests/sha256:a") return say({ config: { digest: "sha256:b" } })
    if (url === "/v2/shop/web/blobs/sha256:b")
      return say({ config: { Healthcheck, ExposedPorts: { "80/tcp": {} }, Volumes: { "/data": {} } } })
    return response.writeHead(404).end()
  })
  expect(await lookUpImages([`${host}/shop/web:1`, `${host}/shop/web:2`])).toEqual({
    images: [
      { repository: `${host}/shop/web`, healthcheck: Healthcheck, ports: [80], settings: { Volumes: { "/data": {} } } },
      { repository: `${host}/shop/web:2`, exists: false },
    ],
    assumed: [],
  })
})

it.each(["Basic", "Bearer"])("a registry that wants a password (%s) gets the one of docker login", async (scheme) => {
  const password = `Basic ${Buffer.from("ann:s3:cret").toString("base64")}`
  const host = await registry((request, response) => {
    const { url = "", headers } = request
    const isKnown = headers.authorization === (scheme === "Basic" || url.startsWith("/token") ? password : "Bearer t")
    if (!isKnown) {
      response.writeHead(401, { "www-authenticate": `${scheme} realm="http://${headers.host}/token"` })
      return response.end()
    }
    if (url.startsWith("/token")) return response.end('{"token":"t"}')
    return response.writeHead(404).end()
  })
  const images = [`${host}/shop/web:1`]
  const credentials = () => ({ username: "ann", password: "s3:cret" })
  expect((await lookUpImages(images, { credentials })).images).toEqual([{ repository: images[0], exists: false }])
  expect((await lookUpImages(images)).images).toEqual([])
})

it("the identity token of docker login is exchanged for an access token", async () => {
  const host = await registry(async (request, response) => {
    const { url = "", headers, method } = request
    if (url === "/token" && method === "POST") {
      const form = new URLSearchParams(await text(request))
      expect(Object.fromEntries(form)).toMatchObject({
        grant_type: "refresh_token",
        refresh_token: "id",
        scope: "pull",
      })
      return response.end('{"access_token":"t"}')
    }
    if (headers.authorization === "Bearer t") return response.writeHead(404).end()
    response.writeHead(401, { "www-authenticate": `Bearer realm="http://${headers.host}/token",scope="pull"` })
    return response.end()
  })
  const images = [`${host}/shop/web:1`]
  const credentials = () => ({ username: "", identitytoken: "id" })
  expect((await lookUpImages(images, { credentials })).images).toEqual([{ repository: images[0], exists: false }])
})

it("registries are asked through the proxy, except those that NO_PROXY names", async () => {
  const asked: Array<string> = []
  const proxy = createServer().on("connect", ({ url = "" }, socket) => {
    socket.write("HTTP/1.1 200 OK\r\n\r\n")
    // 22: a TLS handshake begins.
    socket.once("data", ([first]: Buffer) => {
      asked.push(`${url} ${first}`)
      socket.destroy()
    })
  })
  await new Promise<void>((done) => proxy.listen(0, "127.0.0.1", done))
  vi.stubEnv("HTTPS_PROXY", `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`)
  vi.stubEnv("NO_PROXY", "0.0.0.0")
  onTestFinished(() => {
    vi.unstubAllEnvs()
    proxy.close()
  })
  await lookUpImages(["far.invalid/a:1", "0.0.0.0:1/b:1"])
  expect(asked).toEqual(["far.invalid:443 22"])
})

it("a registry that never answers, or answers nonsense, is not waited for", async () => {
  const silent = await registry(() => {})
  const confused = await registry((_, response) => response.end("<html>"))
  const { images, assumed } = await lookUpImages([`${silent}/a:1`, `${confused}/b:1`], { timeout_ms: 50 })
  expect({ images, assumed }).toEqual({ images: [], assumed: ["all images exist (no registry could be reached)"] })
})

it("an engine that has the image is asked first", async () => {
  const engine = { get: async () => ({ Config: { StopSignal: "SIGQUIT" } }) } as unknown as Engine
  expect(await lookUpImages(["shop/web:1"], { engine })).toEqual({
    images: [{ repository: "shop/web", healthcheck: { Test: [] }, stopSignal: "SIGQUIT" }],
    assumed: [],
  })
})
