import { expect, it } from "vitest"
import { describePlaceholders, placeholdersOf } from "../../../sim/cluster/placeholders.ts"
import { Cluster } from "../../../sim/index.ts"

it("one note names each placeholder's service and image, also for a command of options or a server with a config", () => {
  const services = {
    cache: { image: "redis:7", volumes: ["/srv/cache:/data"] },
    proxy: {
      image: "traefik:v3.1",
      command: ["--log.level=INFO"],
      volumes: ["/var/run/docker.sock:/var/run/docker.sock"],
    },
    queue: { image: "rabbitmq:3", configs: [{ source: "own", target: "/etc/rabbitmq/rabbitmq.conf" }] },
  }
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0, strict: true })
  cluster.deploy({ text: JSON.stringify({ services, configs: { own: { file: "package.json" } } }) }, "s")
  cluster.run("10s")
  expect(describePlaceholders(placeholdersOf(cluster.world, () => true))).toEqual([
    "Placeholders run for programs that are not simulated: s_proxy (traefik:v3.1), s_queue (rabbitmq:3). Host folders are assumed to exist, and their contents are unknown: s_cache (/srv/cache).",
  ])
  expect(cluster.placeholders()).toContainEqual({
    service: "s_proxy",
    reason: "the program of traefik:v3.1 is not simulated",
  })
})

it("an unknown image that runs nginx with a configuration of its own is a placeholder", () => {
  const shop = { image: "example/shop:6", command: ["nginx", "-g", "daemon off;"] }
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
  cluster.deploy({ text: JSON.stringify({ services: { shop } }) }, "s")
  cluster.converge()
  expect(describePlaceholders(placeholdersOf(cluster.world, () => true))).toEqual([
    "Placeholders run for programs that are not simulated: s_shop (example/shop:6).",
  ])
})
