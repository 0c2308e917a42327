import { expect, it } from "vitest"
import { ingressRoutes, shifted } from "../../../nodes/network/ingress/routes.ts"
import { Cluster } from "../../../sim/cluster/cluster.ts"

it("every node learns the ports of old tasks when their service gets others, and when it gets them back", () => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 1 })
  const targetsAfter = (ports: string) => {
    const web = { image: "nginx", ports: [ports], deploy: { replicas: 3, update_config: { delay: "1h" } } }
    cluster.deploy({ text: JSON.stringify({ services: { web } }) }, "site")
    cluster.run("1m")
    return cluster.world.hosts.map(({ view }) => {
      const { targets, shift } = ingressRoutes(view ?? expect.unreachable()).at(-1) ?? expect.unreachable()
      return shifted(targets, shift)
        .map(({ port }) => port)
        .sort()
        .join()
    })
  }
  expect(targetsAfter("7000-7001:80-81")).toEqual(["81,81,81", "81,81,81"])
  expect(targetsAfter("7000-7001:90-91")).toEqual(["81,81,91", "81,81,91"])
  expect(targetsAfter("7000-7001:80-81")).toEqual(["81,81,81", "81,81,81"])
})
