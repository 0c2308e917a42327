import { type Fault, type Kind, moby, type Scene } from "./kind.ts"
import type { SurveyedShop } from "./surveyed-shop.ts"

/** On one line, because every frame lists every node. */
const says = (node: string, state: string): RegExp => new RegExp(`^(?=.*${node}\\b).*(${state})`, "im")

const down = "\\bdown|crashed|unreachable|not reachable|lost|not respond"
const cutOff = `${down}|cut off|disconnected`
const fullDisk = "disk.*full|full.*disk|no space"

/** It lasts until the host works again, or has left the cluster. */
const hostFault = (shop: SurveyedShop, host: string, state: string, works: () => boolean): Fault => ({
  facts: [says(host, state)],
  isRepaired: ({ hasLeader }) =>
    hasLeader && (works() || !shop.cluster.nodes().some(({ Description }) => Description.Hostname === host)),
})

/** The reader must learn what is wrong with the node, and that the database depends on it. */
const homeFault = ({ home }: SurveyedShop, state: string): Fault => ({
  facts: [says(home, state), /shop_data|shop_db|\bdb\b/],
  isRepaired: ({ working, hasData }) => working.has("shop_db") && hasData,
})

function crash(shop: SurveyedShop, host: string): Fault {
  shop.cluster.act({ do: "crash", host })
  return hostFault(shop, host, down, () => shop.host(host).running)
}

function fillDisks(shop: SurveyedShop, hosts: ReadonlyArray<string>): Fault {
  for (const host of hosts) shop.cluster.act({ do: "disk", host, fault: "full" })
  // A manager notices at its next write. Without a majority, this one is never answered.
  const spec = { Name: "notice", Data: btoa("closed on Sunday") }
  shop.cluster.apply({ type: "request", host: "manager1", request: { op: "config.create", spec } })

  const isFull = (host: string) => shop.host(host).role === "manager" && shop.host(host).conditions.disk.full
  return {
    facts: [says(`(${hosts.join("|")})`, fullDisk)],
    isRepaired: ({ hasLeader }) => hasLeader && !hosts.some(isFull),
  }
}

const otherManager = ({ random }: Scene): string => `manager${2 + random.int(2)}`

export const nodeKinds: ReadonlyArray<Kind> = [
  {
    name: "the database's node was left drained",
    report: "https://github.com/docker/docs/issues/9917",
    needs: "workers",
    async inject({ shop }) {
      for (const host of [shop.spare, shop.home]) await shop.must(`node update --availability drain ${host}`)
      return homeFault(shop, "drain")
    },
  },
  {
    name: "the database exits on a paused node",
    report: moby(32901),
    needs: "workers",
    async inject({ shop }) {
      for (const host of [shop.spare, shop.home]) await shop.must(`node update --availability pause ${host}`)
      shop.cluster.act({ do: "exit", service: "shop_db" })
      return homeFault(shop, "pause")
    },
  },
  {
    name: "a worker is down",
    report: "https://github.com/docker/for-linux/issues/209",
    needs: "workers",
    inject: ({ shop }) => crash(shop, shop.spare),
  },
  {
    name: "a worker is cut off",
    report: moby(32416),
    needs: "workers",
    inject({ shop }) {
      shop.cluster.act({ do: "isolate", host: shop.spare })
      return hostFault(shop, shop.spare, cutOff, () => shop.cluster.world.network.connected("manager1", shop.spare))
    },
  },
  {
    name: "an overloaded worker sends no heartbeats",
    report: moby(43508),
    needs: "workers",
    inject({ shop }) {
      shop.cluster.act({ do: "freeze", host: shop.spare })
      return hostFault(shop, shop.spare, `${down}|frozen|heartbeat`, () => !shop.host(shop.spare).conditions.isFrozen)
    },
  },
  {
    name: "a node's engine has crashed",
    report: moby(26223),
    needs: "workers",
    inject({ shop }) {
      shop.cluster.act({ do: "engine-down", host: shop.spare })
      return hostFault(shop, shop.spare, "engine|docker", () => shop.host(shop.spare).hasEngine)
    },
  },
  {
    name: "the database's node is down",
    report: moby(34827),
    needs: "workers",
    inject({ shop }) {
      crash(shop, shop.home)
      return homeFault(shop, down)
    },
  },
  {
    name: "the database's node is cut off",
    report: "https://github.com/moby/swarmkit/issues/1743",
    needs: "workers",
    inject({ shop }) {
      shop.cluster.act({ do: "isolate", host: shop.home })
      return homeFault(shop, cutOff)
    },
  },
  {
    name: "a manager is down",
    report: moby(29180),
    needs: "managers",
    inject: (scene) => crash(scene.shop, otherManager(scene)),
  },
  {
    name: "two of three managers are down",
    report: moby(25275),
    needs: "managers",
    inject({ shop }) {
      const facts = ["manager2", "manager3"].flatMap((host) => crash(shop, host).facts)
      return { facts, isRepaired: ({ hasLeader }) => hasLeader }
    },
  },
  {
    name: "a manager's disk is full",
    report: moby(46390),
    needs: "managers",
    inject: (scene) => fillDisks(scene.shop, [otherManager(scene)]),
  },
  {
    name: "the disks of most managers are full",
    report: "https://github.com/docker-archive/for-aws/issues/86",
    needs: "managers",
    inject: ({ shop }) => fillDisks(shop, ["manager2", "manager3"]),
  },
]
