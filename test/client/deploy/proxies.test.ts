import { expect, it } from "vitest"
import { Checkout, sleeper } from "./project.ts"

const on = (host: string) => ({ deploy: { placement: { constraints: [`node.hostname==${host}`] } } })
const proxy = { ...sleeper, volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"], ...on("worker2") }
const site = { ...sleeper, expose: ["8000-8001"], labels: { "traefik.enable": "true" } }

it("a proxy on the Docker socket runs with its backends, whose containers have what it reads", async () => {
  const shop = new Checkout({ workers: 2 })
  shop.save({
    proxy,
    site,
    blog: { ...sleeper, environment: { VIRTUAL_HOST: "blog" } },
    db: { ...sleeper, expose: [5432], ...on("worker1") },
  })
  expect(await shop.deploys()).toContain("run together on one node")
  const hosts = ["site", "blog"].flatMap((key) =>
    shop.cluster.running(`shop_${key}`).map((task) => shop.cluster.hostOf(task)),
  )
  expect(hosts).toEqual(["worker2", "worker2"])
  expect(shop.started("site")[0]?.Request.labels).toMatchObject({
    "com.docker.compose.service": "site",
    "drydock.expose": "8000/tcp,8001/tcp",
  })
  // A new label would restart the database of an earlier release.
  expect(shop.started("db")[0]?.Request.labels).not.toHaveProperty(["drydock.expose"])
})

it("a deploy is refused if constraints keep a proxy from its backend", async () => {
  const shop = new Checkout({ workers: 2 })
  shop.save({ proxy, site: { ...site, ...on("worker1") } })
  expect(await shop.deploys(1)).toContain("must run on one node, because the Docker socket")
})

it("a backend of 0.5.0 that names its rule and its port is not restarted for labels that it does not need", async () => {
  const shop = new Checkout()
  const labels = ["traefik.http.routers.db.rule=Host(`db`)", "traefik.http.services.db.loadbalancer.server.port=80"]
  shop.save({ db: { ...sleeper, restart: "always" } })
  await shop.deploys()
  await shop.run("service", "update", ...labels.flatMap((label) => ["--container-label-add", label]), "shop_db")
  shop.save({ db: { ...sleeper, restart: "always", labels } })
  await shop.deploys()
  expect(shop.started("db")).toHaveLength(2)
})
