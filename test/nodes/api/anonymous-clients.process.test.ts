import { execFile, spawnSync } from "node:child_process"
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { IncomingMessage } from "node:http"
import { connect, createServer, Socket } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { text } from "node:stream/consumers"
import { promisify } from "node:util"
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest"
import { file } from "../../../core/files/entry.ts"
import { pack, unpack } from "../../../core/tar/tar.ts"
import { anonymousHeader } from "../../../nodes/api/backend.ts"
import { anonymousClientError } from "../../../nodes/api/guards/host-folders-guard.ts"
import { isOwnClient, ownerByLsof } from "../../../nodes/api/guards/own-client.ts"
import { readHostFolder } from "../../../sim/docker/api/host-folders.ts"
import { hang_ms } from "../../support/eventually.ts"
import { hasRequirement } from "../../support/requirement.ts"
import { type ServedSimulation, serveSimulation } from "../../support/served-simulation.ts"

const folder = mkdtempSync(join(tmpdir(), "drydock-folder-"))
writeFileSync(join(folder, "secret"), "mine alone")
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const nobody = 65_534
const isRoot = process.getuid?.() === 0
if (!isRoot && process.env.CI === "true") throw new Error("clients of another user need root")

describe("a simulated cluster", () => {
  let served: ServedSimulation
  let host = ""
  beforeEach(async () => {
    served = await serveSimulation("anonymous")
    host = served.hosts.get("manager1") ?? ""
    return () => served.close()
  })

  /** Status and text of an answer. `uid`: who asks. */
  const ask = async (method: string, path: string, body?: object, uid = process.getuid?.()) => {
    const script = `
      const [method, url, body] = process.argv.slice(1)
      const headers = body ? { "Content-Type": "application/json" } : {}
      fetch(url, { method, headers, ...(body && { body }) })
        .then(async (answer) => console.log(JSON.stringify({ status: answer.status, text: await answer.text() })))`
    const args = ["-e", script, method, host.replace("tcp:", "http:") + path, ...(body ? [JSON.stringify(body)] : [])]
    const { stdout } = await promisify(execFile)(process.execPath, args, { uid, cwd: "/" })
    const answer: { readonly status: number; readonly text: string } = JSON.parse(stdout)
    return answer
  }
  const withBind = (source: string) => ({
    Image: "busybox",
    Cmd: ["cat", "/x/secret"],
    HostConfig: { Binds: [`${source}:/x`] },
  })

  it("mounts folders for its own user", async () => {
    expect((await ask("POST", "/images/create?fromImage=busybox&tag=latest")).status).toBe(200)
    expect((await ask("POST", "/containers/create?name=reader", withBind(folder))).status).toBe(201)
    expect((await ask("POST", "/containers/reader/start")).status).toBe(204)
    expect((await ask("POST", "/containers/reader/wait")).status).toBe(200)
    expect((await ask("GET", "/containers/reader/logs?stdout=1")).text).toContain("mine alone")
  })

  it.skipIf(!isRoot)("refuses another user from its start", async () => {
    for (const [method, path] of [
      ["GET", "/services"],
      ["GET", "/_ping"],
      ["POST", "/images/create?fromImage=busybox"],
    ] as const) {
      const refused = await ask(method, path, undefined, nobody)
      expect([refused.status, refused.text]).toEqual([403, expect.stringContaining("serves only the user")])
    }
    expect((await ask("GET", "/nodes")).status).toBe(200)
  })

  it.skipIf(!isRoot)("serves the user who has started it with sudo", async () => {
    vi.stubEnv("SUDO_UID", String(nobody))
    onTestFinished(() => void vi.unstubAllEnvs())
    expect((await ask("GET", "/nodes", undefined, nobody)).status).toBe(200)
  })

  it("serves its user's client that has closed its sending side", async () => {
    const socket = connect({ port: Number(new URL(host).port), host: "127.0.0.1" })
    socket.end("GET /_ping HTTP/1.0\r\n\r\n")
    expect(await text(socket)).toContain(" 200 ")
  })

  it("mounts no folder for an anonymous client", async () => {
    await ask("POST", "/images/create?fromImage=busybox&tag=latest")
    const mounts = { Image: "busybox", HostConfig: { Mounts: [{ Type: "bind", Source: folder, Target: "/x" }] } }
    for (const body of [withBind(folder), withBind("/nowhere"), mounts]) {
      const headers = { "Content-Type": "application/json", [anonymousHeader]: "1" }
      const url = `${host.replace("tcp:", "http:")}/containers/create`
      expect((await fetch(url, { method: "POST", headers, body: JSON.stringify(body) })).status).toBe(403)
    }
  })

  /** The output of a build that installs a package which only this machine has. */
  const buildWithPrivatePackage = async () => {
    const project = mkdtempSync(join(tmpdir(), "drydock-project-"))
    const manifest = '{"dependencies":{"unpublished":"1"}}'
    mkdirSync(join(project, "node_modules/unpublished"), { recursive: true })
    writeFileSync(join(project, "package.json"), manifest)
    writeFileSync(join(project, "node_modules/unpublished/package.json"), '{"name":"unpublished","version":"1.0.0"}')
    const cwd = vi.spyOn(process, "cwd").mockReturnValue(project)
    vi.stubEnv("npm_config_cache", project)
    onTestFinished(() => {
      cwd.mockRestore()
      vi.unstubAllEnvs()
      rmSync(project, { recursive: true })
    })
    const dockerfile = "FROM node\nWORKDIR /app\nCOPY package.json .\nRUN npm install\n"
    const body = pack([
      ["Dockerfile", file(dockerfile)],
      ["package.json", file(manifest)],
    ])
    const headers = { "Content-Type": "application/x-tar" }
    return (await fetch(`${host.replace("tcp:", "http:")}/build`, { method: "POST", headers, body })).text()
  }

  it("gives a build its user's npm packages", async () => {
    expect(await buildWithPrivatePackage()).toContain("added 1 package")
  })

  /** The head of the answer to a request that wants to leave HTTP. */
  const upgrade = (path: string, headers: ReadonlyArray<string>) =>
    new Promise<string>((resolve, reject) => {
      const [, address = "", port = ""] = /\/\/(.*):(\d+)$/.exec(host) ?? []
      const socket = connect(Number(port), address, () => {
        const lines = [`POST ${path} HTTP/1.1`, "Connection: Upgrade", "Upgrade: h2c", ...headers]
        socket.write(`${lines.join("\r\n")}\r\n\r\n`)
      })
      socket.once("data", (data) => {
        resolve(data.toString("latin1").split("\r\n")[0] ?? "")
        socket.destroy()
      })
      socket.on("error", reject)
    })

  it.each(["/session", "/grpc", "/v1.47/grpc", "/containers/any/attach?stream=1", "/exec/any/start"])(
    "%s checks the Host and Origin of upgrade requests too",
    async (path) => {
      expect(await upgrade(path, ["Host: evil.example"])).toContain(" 403 ")
      expect(await upgrade(path, ["Host: localhost", "Origin: http://evil.example"])).toContain(" 403 ")
      expect(await upgrade(path, ["Host: localhost"])).toMatch(/ (101|404) /)
    },
  )
})

it("a remote client is anonymous, and is refused once a folder is mounted", () => {
  const request = Object.assign(new IncomingMessage(new Socket()), { method: "POST" })
  Object.defineProperty(request.socket, "remoteAddress", { value: "192.0.2.1" })
  const folders = { areMounted: false }
  expect(anonymousClientError(request, folders)).toBeUndefined()
  expect([request.headers[anonymousHeader], folders]).toEqual(["1", { areMounted: false, hasAnonymousClients: true }])
  expect(anonymousClientError(request, { areMounted: true })?.status).toBe(403)
})

describe("the user at the other end of a connection", () => {
  const ends: Array<Socket> = []
  const server = createServer((socket) => ends.push(socket))
  beforeAll(() => new Promise<void>((done) => server.listen(0, "127.0.0.1", done)))
  afterAll(() => new Promise((done) => server.close(done)))
  const accepted = async (uid?: number): Promise<Socket> => {
    const bound = server.address()
    const port = typeof bound === "object" ? bound?.port : 0
    const next = new Promise<void>((done) => server.once("connection", () => done()))
    const script = `require("net").connect(${port}, "127.0.0.1").on("close", () => process.exit())`
    execFile(process.execPath, ["-e", script], { cwd: "/", ...(uid && { uid }) }, () => {})
    await next
    const socket = ends.at(-1)
    if (socket === undefined) throw new Error("nobody came")
    return socket
  }

  it("is recognized as the current user, unless the connection is closed", async () => {
    const mine = await accepted()
    expect(isOwnClient(mine)).toBe(true)
    mine.destroy()
    const over = await accepted()
    over.destroy()
    expect(isOwnClient(over)).toBe(false)
  })

  it.skipIf(!isRoot)("is not taken for the current user if it is another one", async () => {
    const other = await accepted(nobody)
    expect(isOwnClient(other)).toBe(false)
    other.destroy()
  })

  const hasLsof = hasRequirement("lsof", spawnSync("lsof", ["-v"]).status === 0)
  it.runIf(hasLsof)("is found by lsof, the fallback where the kernel has no socket table", async () => {
    const mine = await accepted()
    expect(ownerByLsof(mine, hang_ms)).toBe(process.getuid?.())
    mine.destroy()
  })
})

describe("a folder that is mounted", () => {
  const names = (path: string) => unpack(Buffer.from(readHostFolder(path) ?? "", "base64")).map(([name]) => name)

  it.skipIf(process.platform !== "linux")("is read within its limits, whatever its files say", () => {
    const odd = join(folder, "odd")
    mkdirSync(odd)
    symlinkSync("/dev/zero", join(odd, "link"))
    spawnSync("mkfifo", [join(odd, "pipe")])
    writeFileSync(join(odd, "large"), Buffer.alloc(9 * 2 ** 20))
    writeFileSync(join(odd, "small"), "small")
    expect(names(odd)).toEqual(["odd/", "odd/link", "odd/small"])
    // Its size is 0, and it has more.
    const [entry] = unpack(Buffer.from(readHostFolder("/proc/self/status") ?? "", "base64"))
    expect(entry?.[1].type === "file" && entry[1].data).toContain("Name:")
    expect(names("/dev/zero")).toEqual([])
    expect(readHostFolder("/nowhere")).toBeUndefined()
  })
})
