import { expect, it } from "vitest"
import { assumeShape } from "../../../sim/assumptions/shape.ts"
import { readStack } from "../../../sim/cluster/stack.ts"

const web = (deploy: object, more = {}) => ({ image: "nginx", deploy, ...more })
const hostPort = { ports: [{ target: 80, published: 80, mode: "host" }] }
const reserving = (reservations: object, more = {}) => web({ resources: { reservations }, ...more })

it.each([
  [{ a: web({ replicas: 9, resources: { limits: { cpus: "1" } } }) }, []],
  [{ a: web({ placement: { constraints: ["node.hostname == worker2"] } }) }, ["a node is called worker2"]],
  [{ a: web({ placement: { constraints: ["node.role != manager"] } }) }, ["a has a worker to run on"]],
  [{ a: web({ replicas: 5, placement: { max_replicas_per_node: 2 } }) }, ["a has 3 nodes to run on"]],
  [
    { db: { image: "mariadb:11", volumes: ["/srv/db:/var/lib/mysql"], deploy: { replicas: 3 } } },
    ["db has 3 nodes to run on"],
  ],
  [{ a: web({}, hostPort), b: web({}, hostPort) }, ["a and b have 2 nodes to run on"]],
  [{ a: web({ resources: { limits: { cpus: "2.5" } } }) }, ["the nodes of a have 3 CPUs, for a limit"]],
  [{ a: reserving({ cpus: "3", memory: "6G" }) }, ["the nodes have 3 CPUs and 6 GiB free for reservations"]],
  [
    { a: reserving({ memory: "512M" }, { replicas: 4 }), b: reserving({ cpus: "0.25" }, { mode: "global" }) },
    [
      "the nodes have 2 GiB free for reservations, and one task takes up to 512 MiB",
      "each node has 0.25 CPUs free for global services",
    ],
  ],
])("the services %j need %j", (services, needs) => {
  expect(assumeShape(readStack({ text: JSON.stringify({ services }) }, "shop").specs)).toEqual(needs)
})
