import { describe, expect, it } from "vitest"
import { Shop, server } from "../../support/shop.ts"

const onHost = (name: string) => ({ placement: { constraints: [`node.hostname==${name}`] } })

describe.each(["stack rm shop", "compose -p shop down --yes"])("%s", (command) => {
  async function deployed(): Promise<Shop> {
    const shop = new Shop({ workers: 2 })
    const db = {
      image: "postgres:17",
      environment: { POSTGRES_PASSWORD: "x" },
      volumes: ["rows:/var/lib/postgresql/data"],
    }
    shop.save(
      { db: { ...db, deploy: onHost("worker1") }, web: { ...server, deploy: onHost("worker2") } },
      { volumes: { rows: {} } },
    )
    await shop.deploys()
    return shop
  }

  it("skips a node that is down, and does not warn if its tasks have no data", async () => {
    const shop = await deployed()
    shop.lose("worker2")
    const text = await shop.does(command)
    expect(text).toContain("worker2 is down, so its tasks stop when it is back")
    expect(text).not.toContain("Warning")
    expect(shop.objects().networks.map(({ Spec }) => Spec.Name)).not.toContain("shop_default")
  })

  it("ends once a silent node is down, warns of its database, and the next deploy still waits for that", async () => {
    const shop = await deployed()
    shop.cluster.apply({ type: "isolate", host: "worker1" })
    expect(await shop.does(command)).toContain(
      "Warning: worker1 is down, so shop_db may still run there and write data. Power that host off before you deploy again",
    )

    const db = {
      image: "postgres:17",
      environment: { POSTGRES_PASSWORD: "x" },
      volumes: ["rows:/var/lib/postgresql/data"],
    }
    shop.save({ db }, { volumes: { rows: {} } })
    expect(await shop.deploys(5, "--timeout", "1m")).toMatch(/^Waiting: worker1 is/m)
    expect(shop.cluster.running("shop_db")).toEqual([])
  })

  it("waits for a task that takes long to stop on a node that is up, and says so", async () => {
    const shop = new Shop()
    shop.save({ web: { image: "alpine", command: "sleep 1d", stop_grace_period: "1m", deploy: onHost("worker1") } })
    await shop.deploys()
    expect(await shop.does(command)).toContain("Waiting: worker1 has not reported that its tasks have stopped")
    expect(
      shop.cluster.world
        .host("worker1")
        ?.engine.containers()
        .filter(({ State }) => State.Status === "running"),
    ).toEqual([])
  })
})
