import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { drydockIn } from "../../testbed/guestbook.ts"

/** The migration refuses a newer schema, and does not end while the file "hold" exists. */
const project = `
name: shop
x-app: &app
  image: busybox
  stop_signal: SIGKILL
  restart: always
  environment: [V]
  deploy: { update_config: { monitor: 1s }, rollback_config: { monitor: 1s } }
services:
  migrate:
    image: busybox
    stop_signal: SIGKILL
    volumes: ["db:/db"]
    command:
      - sh
      - -ec
      - |
        [ "$$(cat /db/schema || echo 0)" -le $V ]
        echo begin $V >>/db/log
        while [ -e /db/hold ]; do sleep 0.1; done
        echo $V >/db/schema; echo end $V >>/db/log
  web:
    <<: *app
    command: [sh, -ec, "mkdir -p /site/cgi-bin; ln -s /bin/answer /site/cgi-bin; echo $V >/site/index.html; exec httpd -f -h /site"]
    healthcheck: { test: "test $V != 4", interval: 200ms, retries: 2 }
    depends_on: { migrate: { condition: service_completed_successfully } }
  worker: { <<: *app, command: sleep 9999 }
  db: { <<: *app, environment: [], command: sleep 9999, volumes: ["db:/db"] }
volumes: { db: {} }
`

describe.skipIf(missingDockerd() !== undefined)("releases on real engines", () => {
  let fleet: Fleet

  async function drydock(V: number, ...args: ReadonlyArray<string>): Promise<string> {
    const { folder, nodes } = fleet.cluster
    const env = { V: String(V), DOCKER_HOST: `unix://${nodes[0]?.socketPath}`, DOCKER_CONFIG: folder }
    const { code, text } = await drydockIn(folder, env, ...args)
    expect(code, text).toBe(0)
    return text.trim()
  }

  const shell = (service: string, script: string) => drydock(0, "exec", `shop_${service}`, "sh", "-c", script)
  const versions = () => shell("worker", "echo $V $(request web)")
  const history = async () => JSON.parse(await drydock(0, "stack", "history", "--json", "shop")).Releases
  const untilGood = (number: number) =>
    eventually(`release ${number} is good`, async () => (await history())[number - 1]?.Outcome.State === "good", {
      every_ms: 1000,
    })

  beforeAll(async () => {
    fleet = await startFleet({ managers: 1, workers: 1 })
    writeFileSync(join(fleet.cluster.folder, "compose.yaml"), project)
    await drydock(1, "deploy")
  })
  afterAll(() => fleet?.end())

  it("lets a migration finish before the next release", async () => {
    await shell("db", "touch /db/hold")
    await drydock(2, "deploy", "--detach")
    await eventually("the migration runs", async () => (await shell("db", "cat /db/log")).includes("begin 2"))
    await drydock(3, "deploy", "--detach")
    expect(await drydock(0, "why", "shop")).toContain("to finish its earlier run")
    await shell("db", "rm /db/hold")
    await untilGood(3)
    expect(await shell("db", "xargs </db/log")).toBe("begin 1 end 1 begin 2 end 2 begin 3 end 3")
  })

  it("rolls back past a release that never ran, and past the newer schema", async () => {
    await drydock(0, "stack", "rollback", "shop")
    expect(await versions()).toBe("1 1")
  })

  it("undoes a failed release whole without its client", async () => {
    await drydock(4, "deploy", "--detach")
    await untilGood(6)
    expect(await versions()).toBe("1 1")
  })
})
