import { chmodSync, chownSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { importRealImage, missingRealImages } from "../../testbed/real-images.ts"
import { drydockOn } from "../../testbed/volumes/database.ts"
import { managerCli } from "./manager-cli.ts"

const slowly = { every_ms: 500 }
const data = "/var/lib/postgresql/data"

/** Like the official image, it runs its scripts only on empty data, and listens on TCP only afterwards. */
const entrypoint = `if [ ! -f ${data}/PG_VERSION ]; then
  initdb --no-sync --auth trust
  postgres -c listen_addresses= &
  until psql -c ''; do sleep 0.2; done
  psql -c 'create table t (n int)'
  cat /docker-entrypoint-initdb.d/*.sql | psql
  head -n1 ${data}/postmaster.pid | xargs kill -INT; wait
fi
exec postgres -c listen_addresses=127.0.0.1`

describe.skipIf((missingDockerd() ?? missingRealImages()) !== undefined)("Postgres on a project's host folder", () => {
  let fleet: Fleet
  let root: string
  const { swarm } = managerCli(() => fleet)
  const node = () => fleet.cluster.nodes[0] ?? expect.unreachable()
  const dockerd = () => fleet.engines[0] ?? expect.unreachable()
  const engine = (...args: ReadonlyArray<string>) => dockerd().docker(...args)
  const running = (project: string) => engine("ps", "--format={{.Names}}", `--filter=name=${project}_db`)
  const sql = (container: string, statement: string) =>
    swarm("exec", container, "psql", "-h127.0.0.1", "-tAc", statement)
  const rows = (project: string) =>
    eventually("Postgres answers", async () => sql(await running(project), "select count(*) from t"), slowly)

  function folder(name: string): string {
    const path = join(root, name)
    mkdirSync(path)
    chownSync(path, 999, 999)
    return path
  }

  function deploy(
    name: string,
    settings: object,
    { volumes = {}, services = {} } = {},
    ...flags: ReadonlyArray<string>
  ) {
    const db = {
      image: "real/postgres",
      pull_policy: "never",
      restart: "always",
      user: "postgres",
      stop_signal: "SIGINT",
      environment: { PGDATA: data },
      command: ["sh", "-c", entrypoint],
      healthcheck: { test: "psql -h127.0.0.1 -c ''", interval: "1s", start_period: "5m", start_interval: "1s" },
      ...settings,
    }
    const file = join(folder(`${name}-project`), "compose.yaml")
    writeFileSync(file, JSON.stringify({ name, services: { db, ...services }, volumes }))
    return drydockOn(node(), "deploy", "--file", file, ...flags)
  }

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), "drydock-folders-"))
    chmodSync(root, 0o755)
    fleet = await startFleet({ managers: 1, workers: 0 })
    await importRealImage(dockerd(), "postgres")
  })
  afterAll(async () => {
    await fleet?.end()
    if (root) rmSync(root, { recursive: true })
  })

  it("waits while its folder is gone, and returns to its rows", async () => {
    const path = folder("late")
    await deploy("late", { volumes: [`${path}:${data}`] })
    await sql(await running("late"), "insert into t select generate_series(1, 150)")
    // This start finds files, so the cluster knows of them however slow the host is.
    await swarm("service", "update", "--force", "late_db")
    renameSync(path, `${path}.away`)
    await expect(swarm("restart", await running("late"))).rejects.toThrow(`${path} is missing`)

    const waits = async () => (await swarm("service", "ps", "--no-trunc", "late_db")).includes("the folder had files")
    await eventually("it waits", waits, slowly)
    expect([await running("late"), existsSync(path)]).toEqual(["", false])
    renameSync(`${path}.away`, path)
    expect(await rows("late")).toBe("150")
  })

  it.each(["constrained", "bound"])(
    "keeps every row when a %s one is restarted through either socket",
    async (name) => {
      const device = folder(name)
      const placement = { constraints: [`node.hostname==${node().name}`] }
      const volumes = [`${name === "bound" ? "data" : device}:${data}`]
      // Without another task on it, the node may remove the network in the middle of the engine's restart.
      const idle = {
        image: "real/postgres",
        pull_policy: "never",
        restart: "always",
        command: ["sleep", "1d"],
        stop_signal: "SIGKILL",
      }
      await deploy(
        name,
        { volumes, deploy: { placement } },
        { volumes: { data: { driver_opts: { type: "none", o: "bind", device } } }, services: { idle } },
      )
      const first = await running(name)
      for (let round = 0; round < 2; round++) {
        await sql(first, "insert into t values (1)")
        await swarm("restart", first)
      }
      await sql(first, "insert into t values (1)")

      // The successor waits until the restarted database has taken a row. A paused node would not hold it back, because
      // a task restarts on the paused node that has its data.
      await swarm("service", "update", "--restart-delay=1h", `${name}_db`)
      const old = await running(name)
      await engine("restart", old)
      expect(await rows(name)).toBe("3")
      await sql(old, "insert into t values (1)")
      expect(await running(name)).toBe(old)
      await swarm("service", "update", "--detach", "--restart-delay=0s", `${name}_db`)
      await eventually("the successor runs", async () => ![old, ""].includes(await running(name)), slowly)
      expect(await running(name)).not.toContain(old)
      expect(await rows(name)).toBe("4")
      await swarm("service", "rm", `${name}_db`, `${name}_idle`)
    },
  )

  it("waits for the container that has served the folder so far", async () => {
    const mount = `${folder("taken")}:${data}`
    const options = [
      "--name=former_db",
      "--user=postgres",
      "--stop-signal=SIGINT",
      `--env=PGDATA=${data}`,
      `--volume=${mount}`,
    ]
    await engine("run", "--detach", "--network=none", ...options, "real/postgres", "sh", "-c", entrypoint)
    await rows("former")
    await deploy("taken", { volumes: [mount] }, {}, "--detach")
    const tasks = () => swarm("service", "ps", "--no-trunc", "taken_db")
    await eventually("the task names it", async () => (await tasks()).includes("docker stop former_db"), slowly)
    await sql("former_db", "insert into t values (1)")
    expect(await running("taken")).toBe("")
    await engine("stop", "former_db")
    expect(await rows("taken")).toBe("1")
    await swarm("service", "rm", "taken_db")
  })

  it.each([
    ["its health check over TCP", "unlogged", "", {}],
    [
      "its log",
      "logged",
      "echo /usr/local/bin/docker-entrypoint.sh: running /docker-entrypoint-initdb.d/rows.sql",
      { healthcheck: undefined },
    ],
  ])(
    "fails a release whose init script has failed, as %s shows, until the folder is accepted",
    async (_, name, log, more) => {
      const [init, own] = [folder(`${name}-init`), folder(name)]
      writeFileSync(join(init, "rows.sql"), "insert into t values (1);\ninsert into missing values (2);\n")
      const script = entrypoint.replace(/cat .*/, (line) => `${log}\n${line} -v ON_ERROR_STOP=1 || exit`)
      const volumes = [`${own}:${data}`, `${init}:/docker-entrypoint-initdb.d:ro`]
      const settings = { volumes, command: ["sh", "-c", script], ...more }

      await expect(deploy(name, settings)).rejects.toThrow(`drydock volume use ${own} manager1`)

      await drydockOn(node(), "volume", "use", own, "manager1")
      await drydockOn(node(), "deploy", "--file", join(root, `${name}-project`, "compose.yaml"))
      expect(await rows(name)).toBe("1")
      await swarm("service", "rm", `${name}_db`)
    },
  )

  it("finishes a first import that outlasts its health check and its daemon", async () => {
    const init = folder("init")
    const script = `insert into t values (1);\n\\! until [ -e /tmp/go ]; do sleep 1; done\ninsert into t values (2);\n`
    writeFileSync(join(init, "rows.sql"), script)
    const volumes = [`${folder("imported")}:${data}`, `${init}:/docker-entrypoint-initdb.d:ro`]
    const healthcheck = { test: "psql -h127.0.0.1 -c ''", interval: "1s", retries: 5 }
    await deploy("imported", { volumes, healthcheck }, {}, "--detach")
    const tasks = () => swarm("service", "ps", "--no-trunc", "imported_db")
    await eventually("the check fails", async () => (await tasks()).includes("first import"), slowly)
    const first = await running("imported")

    await node().end("SIGKILL")
    await node().start()
    const failures = async () => Number(await engine("inspect", "--format={{.State.Health.FailingStreak}}", first))
    const before = await failures()
    await eventually("it fails ten more times", async () => (await failures()) > before + 10, slowly)
    await engine("exec", first, "touch", "/tmp/go")
    expect(await rows("imported")).toBe("2")
    expect(await running("imported")).toBe(first)

    // With data, the same scripts are no reason to spare it.
    await eventually("it is healthy", async () => !(await tasks()).includes("first import"), slowly)
    // As on Docker, an update is out of sequence if the leader has just written to the service, as it does for its folder.
    const update = () => swarm("service", "update", "-d", "--no-resolve-image", "--health-cmd=false", "imported_db")
    await eventually("it is updated", update, slowly)
    await eventually("it is stopped", async () => /Failed|Complete/.test(await tasks()), slowly)
  })
})
