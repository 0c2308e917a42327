import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, beforeAll, expect, it } from "vitest"
import { bytesOf } from "../../../../core/files/bytes.ts"
import { file, folder as folderOf } from "../../../../core/files/entry.ts"
import { pack, unpack } from "../../../../core/tar/tar.ts"
import { containerFiles, makePlace } from "../../../../sim/docker/engine/containers/container-kernel.ts"
import { Disks } from "../../../../sim/docker/files/disks.ts"
import { until } from "../../../support/eventually.ts"
import { type ServedSimulation, serveSimulation } from "../../../support/served-simulation.ts"

/** Of one byte in latin1, of two, three and four in UTF-8, and with a mark of its own. */
const name = "Jörg €日本 🐳 e\u0301"
const base = mkdtempSync(join(tmpdir(), "drydock-names-"))
const folder = join(base, name)
let served: ServedSimulation
let host = ""

beforeAll(async () => {
  mkdirSync(folder)
  writeFileSync(join(folder, `${name}.txt`), `in ${name}`)
  served = await serveSimulation("names")
  host = (served.hosts.get("manager1") ?? "").replace("tcp:", "http:")
  await ask("POST", "/images/create?fromImage=busybox&tag=latest")
})
afterAll(async () => {
  await served.close()
  rmSync(base, { recursive: true })
})

async function ask(method: string, path: string, body?: object): Promise<Response> {
  const isArchive = Buffer.isBuffer(body)
  const headers = { "Content-Type": isArchive ? "application/x-tar" : "application/json" }
  const content = isArchive ? new Uint8Array(body) : JSON.stringify(body)
  const answer = await fetch(host + path, { method, ...(body && { headers, body: content }) })
  if (!answer.ok) throw new Error(await answer.text())
  return answer
}

/** Starts a container and waits for its end: to wait for one that does not run yet takes no time. */
async function untilOver(id: string): Promise<void> {
  await ask("POST", `/containers/${id}/start`)
  await until(async () => {
    const shown = JSON.parse(await (await ask("GET", `/containers/${id}/json`)).text())
    return shown.State.Status === "exited"
  })
}

/** What a container writes that does this, and its name. */
async function run(id: string, config: object): Promise<string> {
  await ask("POST", `/containers/create?name=${id}`, { Image: "busybox", Tty: true, ...config })
  await untilOver(id)
  const logs = await ask("GET", `/containers/${id}/logs?stdout=1&stderr=1`)
  return (await logs.text()).replaceAll("\r", "")
}

it("arguments, variables and folders of a container keep their names", async () => {
  const script = `echo "$0 $A"; pwd; ls /it; cat "/it/$A.txt"`
  const HostConfig = { Binds: [`${folder}:/it`] }
  const written = await run("one", {
    Cmd: ["sh", "-c", script, name],
    Env: [`A=${name}`],
    WorkingDir: `/srv/${name}`,
    HostConfig,
  })
  expect(written).toBe(`${name} ${name}\n/srv/${name}\n${name}.txt\nin ${name}`)
})

it("files keep their names on their way into a container and out of it", async () => {
  await ask("POST", "/containers/create?name=two", {
    Image: "busybox",
    Cmd: ["sh", "-c", `cat /tmp/*; echo > '/${name}'`],
  })
  await ask("PUT", "/containers/two/archive?path=/tmp", pack([[bytesOf(name), file("copied")]]))
  await untilOver("two")
  const path = encodeURIComponent(`/${name}`)
  const answer = await ask("GET", `/containers/two/archive?path=${path}`)
  const stat = Buffer.from(answer.headers.get("X-Docker-Container-Path-Stat") ?? "", "base64").toString()
  expect(JSON.parse(stat).name).toBe(name)
  expect(unpack(new Uint8Array(await answer.arrayBuffer())).map(([one]) => one)).toEqual([bytesOf(name)])
  expect(await (await ask("GET", "/containers/two/logs?stdout=1")).text()).toContain("copied")
})

it("an image is built of files with such names", async () => {
  const dockerfile = `FROM busybox\nWORKDIR /${name}\nCOPY ["${name}", "${name}"]\nCOPY J* /all/\nRUN cat '${name}' && ls /all > list\n`
  const context = pack([
    ["Dockerfile", file(bytesOf(dockerfile))],
    [bytesOf(name), file("built")],
  ])
  const told = await (await ask("POST", "/build?t=named", context)).text()
  expect(told).toContain("Successfully tagged named:latest")
  expect(await run("three", { Image: "named", Cmd: ["sh", "-c", `cat '${name}' list`] })).toBe(`built${name}\n`)
})

it("what 0.2.0 kept of a mounted folder is still there", async () => {
  await ask("POST", "/containers/create?name=four", { Image: "busybox", HostConfig: { Binds: [`${folder}:/it`] } })
  const container = served.cluster.world
    .host("manager1")
    ?.engine.containers()
    .find(({ Name }) => Name === "four")
  const disks = new Disks(() => folderOf())
  makePlace(disks.host, folder, true)
  disks.host.set(`${folder}/old`, file("kept"))
  expect(container && containerFiles(container, disks, () => 0).read("/it/old")).toBe("kept")
})
