import { expect, it } from "vitest"
import { Cluster } from "../../sim/index.ts"

/** The changes that a dry run shows when the service's keys change. */
function changes(before: object, after: object): string {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
  const file = (keys: object) => ({ text: JSON.stringify({ services: { app: { image: "nginx:1.27", ...keys } } }) })
  cluster.deploy(file(before), "shop")
  return cluster.deploy(file(after), "shop", { dryRun: true }).join("\n")
}

it.each<[string, (password: string) => object]>([
  ["Env.DB_PASSWORD", (password) => ({ environment: { DB_PASSWORD: password } })],
  ["Env.URL", (password) => ({ environment: { URL: `postgres://app:${password}@db/app` } })],
  ["Args", (password) => ({ command: ["--requirepass", password] })],
  ["Args", (password) => ({ command: ["login", password], environment: { PASSWORD: password } })],
  ["Test", (password) => ({ healthcheck: { test: `redis-cli -a ${password} ping` } })],
  ["app.token", (password) => ({ deploy: { labels: { "app.token": password } } })],
  ["splunk-token", (password) => ({ logging: { driver: "splunk", options: { "splunk-token": password } } })],
])("a diff says that %s has changed, and shows neither password", (field, keysWith) => {
  const changed = changes(keysWith("tulip-harbour"), keysWith("maple-lantern"))
  expect(changed).toContain(`${field}: changed (hidden)`)
  const added = changes({}, keysWith("tulip-harbour"))
  const removed = changes(keysWith("tulip-harbour"), {})
  expect(changed + added + removed).not.toMatch(/tulip|maple/)
})

it("a diff shows the values that are no secrets", () => {
  const shown = changes({ environment: { LEVEL: "info" } }, { image: "nginx:1.28", environment: { LEVEL: "debug" } })
  expect(shown).toContain('Env.LEVEL: "info" -> "debug"')
  expect(shown).toContain('Image: "nginx:1.27" -> "nginx:1.28"')
})
