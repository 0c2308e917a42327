import { mkdirSync, utimesSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { drydockIn } from "../../testbed/guestbook.ts"
import { eventually } from "../support/eventually.ts"
import { mustBeBuilt } from "../support/processes.ts"

describe.skipIf(missingDockerd() !== undefined)("a project on two engines with containerd's image store", () => {
  let fleet: Fleet

  beforeAll(async () => {
    mustBeBuilt()
    fleet = await startFleet({
      managers: 1,
      workers: 1,
      engineFlagsAt: () => ["--feature", "containerd-snapshotter=true"],
    })
  })
  afterAll(() => fleet?.end())

  function project(name: string, settings: object, replicas = 1) {
    const folder = join(fleet.cluster.folder, name)
    const write = (path: string, text: string, time = 1_000): void => {
      mkdirSync(dirname(join(folder, path)), { recursive: true })
      writeFileSync(join(folder, path), text)
      utimesSync(join(folder, path), time, time)
    }
    const quick = { monitor: "1s" }
    const deploy = { replicas, update_config: quick, rollback_config: quick, restart_policy: { delay: "1s" } }
    const web = { build: "image", stop_signal: "SIGKILL", deploy, ...settings }
    write("compose.yaml", JSON.stringify({ name, services: { web } }))
    write("image/Dockerfile", 'FROM busybox\nCMD ["sleep", "1d"]\n')

    const drydock = async (...args: ReadonlyArray<string>): Promise<string> => {
      const env = { DOCKER_HOST: `unix://${fleet.cluster.nodes[0]?.socketPath}` }
      const { code, text } = await drydockIn(folder, env, ...args)
      expect(code, text).toBe(0)
      return text
    }
    const containers = async () => {
      const lists = fleet.engines.map(async ({ docker }) => {
        const ids = (await docker("ps", "-qf", `name=${name}_web`)).split("\n").filter(Boolean)
        return ids.map((id) => ({ id, docker }))
      })
      return (await Promise.all(lists)).flat()
    }
    const each = async (command: string) =>
      Promise.all((await containers()).map(({ id, docker }) => docker("exec", id, "sh", "-c", command)))
    const release = (...paths: ReadonlyArray<string>) =>
      drydock("deploy", "--build-on", "manager", ...paths.flatMap((path) => ["--path", path]))
    return { write, drydock, containers, each, release }
  }

  it("replicas agree on the times of files, which rise only where a release or a rollback changes one", async () => {
    const shop = project("times", { volumes: ["./ro:/ro:ro", "./rw:/rw", "./file:/file:ro"] }, 2)
    const [changed, same] = [
      ["ro/é/page", "rw/page", "file"],
      ["ro/é-logo", "rw/logo"],
    ]
    const timesOf = async (names: ReadonlyArray<string>) => {
      const [first = "", ...others] = await shop.each(`cd /; stat -c %Y ${names.join(" ")}`)
      expect(others).toEqual([first])
      return first.split("\n").map(Number)
    }
    for (const name of [...changed, ...same]) shop.write(name, "one")
    await shop.release("./rw=ship")

    for (const name of changed) shop.write(name, "two", 2_000)
    for (const name of same) shop.write(name, "one", 2_000)
    for (const change of [() => shop.release(), () => shop.drydock("stack", "rollback", "times")]) {
      const before = Date.now() / 1_000
      await change()
      expect(Math.min(...(await timesOf(changed)))).toBeGreaterThan(before)
      expect(await timesOf(same)).toEqual([1_000, 1_000])
    }
    expect(await shop.drydock("why", "times_web")).not.toContain("written")
  })

  it("a replica keeps its image's user and volume, its host name, and a covered file through a crash and a move", async () => {
    const shop = project("data", { volumes: ["./app:/app", "./uploads:/uploads"] })
    shop.write(
      "image/Dockerfile",
      'FROM busybox\nRUN mkdir -m 777 /data\nVOLUME /data\nUSER 1000\nCMD ["sleep", "1d"]\n',
    )
    shop.write("app/page", "one")
    await shop.release("./app=ship")
    const names = await shop.each("touch /data/row /uploads/photo && echo generated >/app/key && hostname")
    await shop.each("mkdir /app/logs")
    await eventually("why names both places", async () =>
      (await shop.drydock("why", "data_web")).includes("./app was written (key, logs/)"),
    )

    const [first = expect.unreachable()] = await shop.containers()
    await first.docker("kill", first.id)
    await eventually("it runs again", async () => (await shop.containers()).some(({ id }) => id !== first.id))
    expect(await shop.each("test -e /data/row && hostname")).toEqual(names)

    shop.write("app/key", "placeholder")
    await shop.release()
    const home = fleet.engines.findIndex(({ docker }) => docker === first.docker)
    await shop.drydock("node", "update", "--availability", "drain", home === 0 ? "manager1" : "worker1")
    await eventually("it has moved", async () =>
      (await shop.containers()).some(({ docker }) => docker !== first.docker),
    )
    await shop.drydock("stack", "rollback", "data")
    expect(await shop.each("test -e /data/row && hostname && cat /app/key")).toEqual([`${names[0]}\ngenerated`])
  })
})
