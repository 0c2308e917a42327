import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { drydockIn } from "../../testbed/guestbook.ts"

/** Version 2 passes its health check, but has lost /cart. */
const project = `
name: shop
x-check: &check
  image: busybox
  stop_signal: SIGKILL
  deploy: { labels: { drydock.check: "true" }, placement: { constraints: [node.role == worker] } }
services:
  web:
    image: busybox
    stop_signal: SIGKILL
    command: [sh, -c, "mkdir /site; [ $V = 2 ] || echo $V >/site/cart; exec httpd -f -h /site"]
    healthcheck: { test: "true", interval: 200ms }
    deploy: { update_config: { monitor: 1s }, placement: { constraints: [node.role == manager] } }
  smoke: { <<: *check, command: "wget -qO- web/cart", restart: "no" }
  watch: { <<: *check, command: sleep 9999, healthcheck: { test: "wget -qO- web/cart", interval: 500ms, retries: 10 } }
`

describe.skipIf(missingDockerd() !== undefined)("checks on real engines", () => {
  let fleet: Fleet
  const slowly = { every_ms: 1_000 }

  async function drydock(V: number, ...args: ReadonlyArray<string>): Promise<string> {
    const { folder, nodes } = fleet.cluster
    const env = { V: String(V), DOCKER_HOST: `unix://${nodes[0]?.socketPath}`, DOCKER_CONFIG: folder }
    const { code, text } = await drydockIn(folder, env, ...args)
    expect(code, text).toBe(0)
    return text.trim()
  }

  const inWeb = (script: string) => drydock(0, "exec", "shop_web", "sh", "-c", script)
  const watchers = () => fleet.engines[1]?.docker("ps", "--quiet", "--filter", "name=shop_watch")

  /** Deploys without a client, and kills a daemon before the verdict. Returns the outcomes once a release is good. */
  async function releaseWithCrash(V: number, index: number): Promise<ReadonlyArray<string>> {
    const node = fleet.cluster.nodes[index] ?? expect.unreachable()
    await drydock(V, "deploy", "--detach")
    await node.end("SIGKILL")
    node.start()
    return eventually(
      "the last release is good",
      async () => {
        const { Releases } = JSON.parse(await drydock(0, "stack", "history", "--json", "shop"))
        const states = Releases.map((release: { Outcome: { State: string } }) => release.Outcome.State)
        return states.at(-1) === "good" && states
      },
      slowly,
    )
  }

  beforeAll(async () => {
    fleet = await startFleet({ managers: 1, workers: 1 })
    writeFileSync(join(fleet.cluster.folder, "compose.yaml"), project)
    await drydock(1, "deploy")
  })
  afterAll(() => fleet?.end())

  it("undo a healthy but broken release, although the leader is killed", async () => {
    expect(await releaseWithCrash(2, 0)).toEqual(["good", "failed", "good"])
    expect(await inWeb("wget -qO- web/cart")).toBe("1")
  })

  it("keep a good release, although the daemon of their node is killed", async () => {
    expect((await releaseWithCrash(3, 1)).slice(3)).toEqual(["good"])
    expect(await inWeb("wget -qO- web/cart")).toBe("3")
  })

  it("show a later failure with its output, and restart nothing", async () => {
    const before = await watchers()
    const untilShown = (pattern: RegExp) =>
      eventually(`the screen has ${pattern}`, async () => pattern.test(await drydock(0, "watch", "--once")), slowly)
    await inWeb(
      "echo ERROR an old one >/proc/1/fd/1; sleep 3; mv /site/cart /site/lost; sleep 1; echo the cart has gone >/proc/1/fd/1",
    )
    await untilShown(/the check shop_watch fails: .*404 Not Found.*shop_web logs: the cart has gone/s)
    await inWeb("mv /site/lost /site/cart")
    await untilShown(/drydock .*\bhealthy/)
    expect(await watchers()).toBe(before)
  })

  it("warn of failures that are never enough in a row", async () => {
    // The failures must be close together, however long this host takes to start a command.
    const flap = "for i in $(seq 200); do mv /site/cart /site/lost; sleep 1; mv /site/lost /site/cart; sleep 2; done"
    const engine = fleet.engines[0] ?? expect.unreachable()
    const web = await engine.docker("ps", "--quiet", "--filter", "name=shop_web")
    await engine.docker("exec", "--detach", web, "sh", "-c", flap)
    const isShown = async () => /shop_watch often fails \(\d+ of \d+ runs\)/.test(await drydock(0, "watch", "--once"))
    await eventually("the screen has the rate", isShown, slowly)
  })
})
