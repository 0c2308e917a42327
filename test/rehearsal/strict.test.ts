import { expect, it } from "vitest"
import { openRehearsal } from "../../rehearsal/open.ts"
import { runOptions } from "../../rehearsal/play.ts"
import { diagnose } from "../../rehearsal/rehearse.ts"
import { runTest } from "../../rehearsal/run-test.ts"
import { type Outcome, ProjectCluster } from "../cli/stack/project.ts"
import { app, optionsOf, small } from "./opened.ts"

it.each([
  ["entrypoint: /scripts/run.sh", false],
  ["entrypoint: [bash, /entrypoint.sh]", false],
  ["command: sh /load.sh postgres", false],
  ["command: postgres -c fsync=off", true],
])("a database's image with { %s } is told to restart always: %s", async (keys, isServer) => {
  const text = app(`image: postgres:16, ${keys}, deploy: { restart_policy: { condition: on-failure } }`)
  const { findings } = await diagnose(optionsOf(text))
  expect(findings.some(({ id, proposal }) => id === "ends-with-reboot" && proposal !== undefined)).toBe(isServer)
})

it.each([
  ["listen 80 location / {}", true],
  ["listen 80; include unseen.conf;", false],
])("a rehearsal finds that nginx exits at a site with { %s }: %s", async (site, exits) => {
  const shop = new ProjectCluster()
  shop.write("site.conf", `server { ${site} }`)
  shop.write("compose.yaml", app('image: nginx:1.27, volumes: ["./site.conf:/etc/nginx/conf.d/default.conf:ro"]'))
  const { text } = await shop.run("rehearse", "--offline", "--as", "deploy", `${shop.folder}/compose.yaml`)
  expect(text.includes("nginx rejects"), text).toBe(exits)
})

async function rehearseDeploy(file: object, before: object): Promise<Outcome> {
  const shop = new ProjectCluster()
  shop.write("compose.yaml", JSON.stringify(file))
  shop.write("old.yaml", JSON.stringify(before))
  const flags = [
    "--offline",
    "--as",
    "deploy",
    "--managers",
    "1",
    "--workers",
    "0",
    "--baseline",
    `${shop.folder}/old.yaml`,
  ]
  return shop.run("rehearse", ...flags, `${shop.folder}/compose.yaml`)
}

const services = { web: { image: "shop/web:1" }, api: { image: "shop/api:1" } }

it("a rehearsed deploy rolls back the whole release if one service fails", async () => {
  const next = { web: { image: "shop/web:2" }, api: { image: "nosuch/api:2" } }
  const { code, text } = await rehearseDeploy({ services: next }, { services })
  expect(text).toMatch(/The whole release is then rolled back \(api/)
  expect(code).toBe(1)
})

it("a rehearsed deploy that finds no capacity for its new task is a problem", async () => {
  const deploy = { update_config: { order: "start-first" }, resources: { reservations: { memory: "6G" } } }
  const version = (image: string) => ({ services: { web: { image, deploy } } })
  const { code, text } = await rehearseDeploy(version("shop/web:2"), version("shop/web:1"))
  expect(text).toContain("[update-hangs]")
  expect(code).toBe(1)
})

it.each([
  ["good", 1],
  ["exits", 0],
])("a step that updates a project's web, and its api to a release that is %s, leaves %d updated", (release, count) => {
  const steps = [
    { update: { web: { release: "good" }, api: { release } } },
    { wait: "2m" },
    { expect: { "web updated": count } },
  ]
  const shop = new ProjectCluster()
  shop.write("compose.yaml", JSON.stringify({ services, "x-rehearsal": { tests: { release: steps } } }))
  const options = openRehearsal(`${shop.folder}/compose.yaml`, { ...small, as: "deploy" })
  const failures = options.tests.map(
    (test) => runTest({ ...options, ...runOptions(options, 1), calls: new Map(), test }).failure,
  )
  expect(failures).toEqual([undefined])
})
