import { createHash, randomBytes } from "node:crypto"
import { once } from "node:events"
import { get, type IncomingMessage } from "node:http"
import { buffer, text } from "node:stream/consumers"
import { setImmediate as nextTurn } from "node:timers/promises"
import { afterEach, describe, expect, it } from "vitest"
import { type EngineScript, type Proxied, proxied, Wire } from "../../proxied.ts"

let open: Proxied | undefined
const start = async (script: EngineScript): Promise<Proxied> => {
  open = await proxied(script)
  return open
}
afterEach(async () => {
  await open?.close()
  open = undefined
})

async function download({ socketPath }: Proxied, path: string): Promise<IncomingMessage> {
  const [response] = await once(get({ socketPath, path }), "response")
  return response
}

describe("an archive from the engine", () => {
  it.each([
    "/v1.44/images/get?names=a",
    "/images/library/web:1/get",
    "/containers/c/export",
    "/containers/c/archive?path=/",
  ])("at %s arrives whole, with its headers, at a client that reads slowly", async (path) => {
    const archive = randomBytes(8 * 1024 * 1024)
    const proxy = await start({
      request: (_, response) => {
        response.writeHead(200, { "X-Docker-Container-Path-Stat": "e30=" }).write(archive)
        response.end()
      },
    })
    const response = await download(proxy, path)
    const hash = createHash("sha256")
    for await (const chunk of response) {
      hash.update(chunk)
      await nextTurn()
    }
    expect(hash.digest("hex")).toBe(createHash("sha256").update(archive).digest("hex"))
    expect(response.headers["x-docker-container-path-stat"]).toBe("e30=")
    expect(proxy.seen.map(({ url }) => url)).toEqual([path])
  })

  it("that breaks off does not look complete", async () => {
    const proxy = await start({ request: (_, response) => response.write("half", () => response.destroy()) })
    await expect(buffer(await download(proxy, "/images/web/get"))).rejects.toThrow("aborted")
  })

  it("that does not exist is the engine's own error, and without an engine the usual one", async () => {
    const proxy = await start({ request: (_, response) => response.writeHead(404).end('{"message":"no such image"}') })
    const missing = await download(proxy, "/images/web/get")
    expect([missing.statusCode, await text(missing)]).toEqual([404, '{"message":"no such image"}'])
    await proxy.stopEngine()
    const unreachable = await download(proxy, "/images/web/get")
    expect(unreachable.statusCode).toBe(503)
    expect(await text(unreachable)).toContain("Cannot connect to the Docker daemon")
  })

  it("is cancelled at the engine when the client disconnects", async () => {
    const proxy = await start({ request: (_, response) => response.write("more to come") })
    const response = await download(proxy, "/images/web/get")
    const [asked] = proxy.seen
    const closed = new Promise((resolve) => asked?.socket.once("close", resolve))
    response.destroy()
    await closed
  })

  it("waits for the response before it on the same connection", async () => {
    const proxy = await start({ request: ({ url }, response) => response.end(`<${url}>`) })
    const head = (path: string) => [`GET ${path} HTTP/1.1`, "Host: localhost", ""]
    const wire = new Wire(proxy.socketPath).say(...head("/volumes"), ...head("/images/web/get"), "")
    expect(await wire.until(/<\/images\/web\/get>/)).toMatch(/<\/volumes>.*<\/images\/web\/get>/s)
    wire.socket.destroy()
  })
})
