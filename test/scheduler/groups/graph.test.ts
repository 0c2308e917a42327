// The expected groups are those of docs/reference/volume-homes.md, "Keep services on one node".

import { describe, expect, it } from "vitest"
import { allTies, firmTies, groupOf, type Reach, servicesOf } from "../../../scheduler/groups/graph.ts"
import { StackWorld } from "../../nodes/manager/stacks/stack-world.ts"
import { asProject, asStack, type Services } from "../../nodes/manager/stacks/wanted.ts"

const server = (more: object = {}) => ({ image: "app:1", restart: "always", ...more })
const labelled = (labels: object) => ({ deploy: { labels } })
const mounting = (mount: string, more: object = {}) => server({ volumes: [mount], ...more })
const keyed = (...keys: ReadonlyArray<string>) =>
  server(labelled(Object.fromEntries(keys.map((key) => [`drydock.together.${key}`, "true"]))))
const publishing = (port: unknown, more: object = {}) => server({ ports: [port], ...more })

const onHostNetwork = server({ network_mode: "host" })
const local = publishing("127.0.0.1:8080:80")
const open = (published: number) => publishing({ target: 80, published, mode: "host" })
const perNode = labelled({ "drydock.volume": "per-node" })
const follows = labelled({ "drydock.volume": "follow" })
const three = { deploy: { replicas: 3 } }
const everywhere = { deploy: { mode: "global" } }
const once = { restart: "no", deploy: { mode: "replicated-job" } }

/** Each group once, as in "a b, c". A service that finds another group than its members do shows as a further one. */
function groupsIn(world: StackWorld, reach: Reach = allTies): string {
  const groups = [...world.after(1).store.all("services")].map((service) =>
    servicesOf(groupOf(world.store, { service }, reach))
      .map(({ Spec }) => Spec.Name.replace("shop_", ""))
      .join(" "),
  )
  return [...new Set(groups)].sort().join(", ")
}

describe("the groups of two services", () => {
  const together = "a b"
  const apart = "a, b"

  it.each<readonly [string, inProject: string, inStack: string, object, object]>([
    ["that share nothing", apart, apart, server(), server()],
    ["of which one depends on the other", apart, apart, server(), server({ depends_on: ["a"] })],
    ["with one volume", together, together, mounting("data:/data"), mounting("data:/data")],
    ["with one protected volume", together, together, mounting("data:/data", follows), mounting("data:/data:ro")],
    ["with a volume each", apart, apart, mounting("one:/data", follows), mounting("two:/data", follows)],
    ["with a per-node volume", apart, apart, mounting("data:/data", perNode), mounting("data:/data", perNode)],
    ["of which a reader has per-node", apart, apart, mounting("data:/data", follows), mounting("data:/d:ro", perNode)],
    ["with one key", together, together, keyed("front"), keyed("front")],
    ["with different keys", apart, apart, keyed("front"), keyed("back")],
    [
      "with one key, of which one is global",
      apart,
      apart,
      keyed("x"),
      server({ deploy: { labels: { "drydock.together.x": "true" }, mode: "global" } }),
    ],
    ["that write to one host folder", together, apart, mounting("/srv/a:/a"), mounting("/srv/a:/a")],
    ["that write to and read a folder inside it", together, apart, mounting("/srv/a:/a"), mounting("/srv/a/b:/b:ro")],
    ["that write to and read a folder around it", together, apart, mounting("/srv/a/b:/b"), mounting("/srv/a:/a:ro")],
    ["that only read a host folder", apart, apart, mounting("/srv/a:/a:ro"), mounting("/srv/a:/a:ro")],
    ["whose host folders begin alike", apart, apart, mounting("/srv/a:/a"), mounting("/srv/ab:/a")],
    ["with a per-node host folder", apart, apart, mounting("/srv/a:/a", perNode), mounting("/srv/a:/a", perNode)],
    ["with Docker's socket", apart, apart, mounting("/var/run/docker.sock:/s"), mounting("/var/run/docker.sock:/s")],
    ["on the host's network", together, apart, onHostNetwork, onHostNetwork],
    ["on the host's network and on 127.0.0.1", together, apart, onHostNetwork, local],
    ["on the host's network and on ::1", together, apart, onHostNetwork, publishing("[::1]:8080:80")],
    ["on the host's network and on an ingress port", apart, apart, onHostNetwork, publishing("8080:80")],
    ["with ports on 127.0.0.1", together, apart, local, publishing("127.0.0.1:4000:80")],
    ["with host ports that are open to other machines", apart, apart, open(8001), open(8002)],
    ["on 127.0.0.1 and on an open host port", apart, apart, local, open(8001)],
    ["on 127.0.0.1, of which one has replicas", apart, apart, onHostNetwork, { ...local, ...three }],
    ["on 127.0.0.1, of which one is global", apart, apart, { ...onHostNetwork, ...everywhere }, local],
  ])("%s are in a project: %s; in a stack: %s", (_, inProject, inStack, a, b) => {
    const groupsOf = (convert: typeof asProject) =>
      groupsIn(new StackWorld().request({ op: "stack.deploy", stack: convert({ a, b }) }))
    expect([groupsOf(asProject), groupsOf(asStack)]).toEqual([inProject, inStack])
  })
})

describe("in a project", () => {
  const apps = { a: mounting("one:/data"), b: mounting("two:/data") }
  const reader = server({ volumes: ["one:/one:ro", "two:/two:ro"] })

  it.each<readonly [string, all: string, moving: string, Services]>([
    ["two groups with a common member", "a b c", "a b c", { a: keyed("x"), b: keyed("x", "y"), c: keyed("y") }],
    ["two groups without one", "a b, c d", "a b, c d", { ...apps, b: apps.a, c: apps.b, d: apps.b }],
    [
      "a chain of a port, a volume and a folder",
      "a b c d",
      "a b c d",
      {
        a: onHostNetwork,
        b: { ...local, volumes: ["data:/data"] },
        c: server({ volumes: ["data:/data", "/srv/a:/a"] }),
        d: mounting("/srv/a:/a:ro"),
      },
    ],
    ["a reader of two volumes", "a b c", "a, b, c", { ...apps, c: reader }],
    [
      "a job that writes to two volumes",
      "a b c",
      "a, b, c",
      { ...apps, c: server({ ...once, volumes: ["one:/one", "two:/two"] }) },
    ],
    ["a writer of two volumes", "a b c", "a b c", { ...apps, c: server({ volumes: ["one:/one", "two:/two"] }) }],
    ["a job on the host's network", "a b", "a, b", { a: local, b: { ...onHostNetwork, ...once } }],
  ])("%s start as %s, and move as %s", (_, all, moving, services) => {
    const world = new StackWorld().deploy(services)
    expect([groupsIn(world), groupsIn(world, firmTies)]).toEqual([all, moving])
  })
})

it("a key ties no services of different stacks", () => {
  const world = new StackWorld().deployStack({ a: keyed("x") })
  const { Spec } = world.named("a")
  const Labels = { ...Spec.Labels, "com.docker.stack.namespace": "other" }
  expect(groupsIn(world.request({ op: "service.create", spec: { ...Spec, Name: "b", Labels } }))).toBe("a, b")
})

it("each replica with a volume of its own is a group with that volume", () => {
  const db = mounting("data:/data", { deploy: { ...follows.deploy, replicas: 2 } })
  const stack = asStack({ db }, { volumes: { data: { name: "data-{{.Task.Slot}}" } } })
  const world = new StackWorld().request({ op: "stack.deploy", stack }).after(1)
  const groups = [1, 2].map((slot) => groupOf(world.store, { service: world.named("db"), slot }))
  expect(groups).toMatchObject([1, 2].map((slot) => ({ members: [{ slot }], volumes: [{ ID: `data-${slot}` }] })))
})
