import { spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { until } from "../support/eventually.ts"
import { main, mustBeBuilt } from "../support/processes.ts"

describe("when nobody reads its output,", () => {
  let host = ""
  let stop = () => {}

  beforeAll(async () => {
    mustBeBuilt()
    const simulation = spawn(process.execPath, [main, "sim", "--port", "0", "--no-screen", "--speed", "10"])
    stop = () => void simulation.kill()
    let said = ""
    simulation.stdout.on("data", (text) => {
      said += text
      host = /DOCKER_HOST=(\S+)\s/.exec(said)?.[1] ?? ""
    })
    await until(() => host !== "")
  })
  afterAll(() => stop())

  async function exitCodeOf(line: string, input = "") {
    const child = spawn(process.execPath, [main, "-H", host, ...line.split(" ")])
    child.stdout.destroy()
    child.stderr.destroy()
    child.stdin.end(input)
    return (await once(child, "exit"))[0]
  }

  it("a listing ends without an error", async () => {
    expect(await exitCodeOf("node ls")).toBe(0)
  })

  it("a command that has failed keeps its exit code", async () => {
    expect(await exitCodeOf("service inspect nosuch")).toBe(1)
  })

  it("a command with several arguments gets to the last one", async () => {
    expect(await exitCodeOf("secret create first -", "x")).toBe(0)
    expect(await exitCodeOf("secret rm first nosuch")).toBe(1)
  })

  it("a container's command is not reported as a success, and its endless log ends", async () => {
    expect(await exitCodeOf("pull busybox")).toBe(0)
    expect(await exitCodeOf("run --name pings busybox ping 127.0.0.1")).toBe(1)
    expect(await exitCodeOf("logs --follow pings")).toBe(0)
  })

  it("compose up finishes in the background, and fails in the foreground", async () => {
    const file = "services: { web: { image: nginx } }"
    expect(await exitCodeOf("compose -p site -f - up --detach", file)).toBe(0)
    expect(await exitCodeOf("exec site-web-1 true")).toBe(0)
    expect(await exitCodeOf("compose -p site -f - up", file)).toBe(1)
  })

  it("compose run on a deployed project fails, and removes its job", async () => {
    const file = "{ name: shop, services: { web: { image: nginx } } }"
    expect(await exitCodeOf("deploy -f -", file)).toBe(0)
    const run = (line: string) =>
      spawnSync(process.execPath, [main, "-H", host, ...line.split(" ")], { input: file, encoding: "utf8" }).stdout
    expect(run("compose -f - run -T web echo heard")).toBe("heard\n")

    for (const command of ["echo unheard", "tail -f /etc/hostname"]) {
      expect(await exitCodeOf(`compose -f - run -T web ${command}`, file)).toBe(1)
      expect(run("service ls --filter name=shop --format {{.Name}}")).toBe("shop_web\n")
    }
  })

  it("a deploy that fails says so in its exit code", async () => {
    const file =
      "services: { job: { image: busybox, command: 'false', deploy: { restart_policy: { condition: none } } } }"
    expect(await exitCodeOf("stack deploy -c - bad", file)).toBe(2)
  })

  it("a deploy finishes, and an export fails", async () => {
    const file = "{ services: { web: { image: nginx, volumes: ['data:/data'] } }, volumes: { data: {} } }"
    expect(await exitCodeOf("stack deploy -c - good", file)).toBe(0)
    expect(spawnSync(process.execPath, [main, "-H", host, "volume", "export", "good_data"]).status).toBe(0)
    expect(await exitCodeOf("volume export good_data")).toBe(1)
  })
})
