import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { drydockIn } from "../../testbed/guestbook.ts"
import { TrafficSite } from "../../testbed/traffic/site.ts"
import { links } from "../../testbed/traffic/table.ts"

const isWhole = process.env.DRYDOCK_ALL_SEEDS === "1"
const dataPaths = isWhole ? (["vxlan", "tunnel"] as const) : (["vxlan"] as const)
const programs = process.env.DRYDOCK_PROGRAMS?.split(",") ?? []

describe.skipIf(missingDockerd() !== undefined).each(dataPaths)("with the data path %s", (dataPath) => {
  let site: TrafficSite
  beforeAll(async () => {
    site = await TrafficSite.start({ dataPath, programs })
  })
  afterAll(() => site?.end())

  it.each((isWhole ? links : links.slice(0, 2)).map((link) => [link.name, link] as const))(
    "what passes through docker run -p passes through published ports and virtual IPs, over %s",
    async (_, link) => expect(await site.losses(link)).toEqual([]),
  )

  it("the doctor reports a firewall that drops the large packets of published ports", async () => {
    const { cluster, engines } = site.fleet
    const env = { DOCKER_HOST: `unix://${cluster.nodes[0]?.socketPath}` }
    const doctor = () => drydockIn(cluster.folder, env, "network", "doctor", "ingress")
    site.setLink({ name: "a VPN", mtu: 1_280 })
    expect(await doctor()).toMatchObject({ code: 0, text: expect.not.stringContaining("WARNING") })

    const drop = "type filter hook postrouting priority 0; oifname dd-ingress ip length > 1000 drop;"
    await engines[0]?.inNamespace("nft", `table ip firewall { chain out { ${drop} }; }`)
    const finding = "the published ports of manager1 lose full packets on the way to tasks on worker1"
    expect(await doctor()).toMatchObject({ code: 1, text: expect.stringContaining(finding) })
  })
})
