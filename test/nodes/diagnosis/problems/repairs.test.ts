import { describe, expect, it } from "vitest"
import { commandLine } from "../../../../core/shell-word.ts"
import { database, file, script, server, Troubled, unwrapped, where } from "./troubled.ts"

/** Deploys a database with a row, and returns its host. */
async function withRow(world: Troubled, policy: string): Promise<string> {
  await world.release(file(database(policy)))
  world.shell("app", "echo row > /data/table")
  return world.home
}

async function switchHost(world: Troubled, action: "crash" | "start", host: string): Promise<void> {
  world.cluster.act({ do: action, host })
  world.cluster.run("60s")
}

const incidents: Readonly<Record<string, (world: Troubled) => Promise<string>>> = {
  async "a bad release"(world) {
    await withRow(world, "stay")
    await world.release(file(`${database("stay")}, entrypoint: "false"`))
    return "drydock stack rollback --to 1 shop"
  },
  async "two bad updates in a row"(world) {
    await withRow(world, "stay")
    await world.type("service update -d --entrypoint false shop_app")
    await world.type("service update -d --env-add A=1 shop_app")
    return "drydock service rollback --to 1 shop_app"
  },
  async "a drained home"(world) {
    const home = await withRow(world, "stay")
    await world.type(`node update --availability drain ${home}`)
    return `drydock node update --availability active ${home}`
  },
  async "a removed label"(world) {
    const home = await withRow(world, "per-node")
    await world.type(`node update --label-add disk=ssd ${home}`)
    await world.type("service update -d --force --constraint-add node.labels.disk==ssd shop_app")
    await world.type(`node update --label-rm disk ${home}`)
    return `drydock node update --label-add disk=ssd ${home}`
  },
  async "a reboot without restarts"(world) {
    const home = await withRow(world, "per-node")
    await world.type("service update -d --restart-condition none shop_app")
    await switchHost(world, "crash", home)
    expect(world.commands).toEqual([`drydock machine start ${home}`])
    await switchHost(world, "start", home)
    return "drydock service update --force shop_app"
  },
  async "a database that has started empty"(world) {
    await world.type("volume default per-node")
    await world.release(file(server(where("node.role==worker"), "volumes: [data:/data]")))
    world.shell("app", "echo row > /data/table")
    const { home } = world
    await switchHost(world, "crash", home)
    expect(world.problems.map(({ Kind }) => Kind)).toEqual(["node", "volume"])
    expect(world.commands).toEqual([`drydock machine start ${home}`])
    await switchHost(world, "start", home)
    return `drydock volume use shop_data ${home}`
  },
}

describe.each(["twice in a shell", "with r and y"])(
  "the command of the first frame, run %s, brings the data back after",
  (how) => {
    it.each(Object.entries(incidents))("%s", async (_, strike) => {
      const world = new Troubled()
      const command = await strike(world)
      expect(await world.screen()).toContain(`run: ${command}\n`)

      if (how === "twice in a shell") {
        world.parts = { stdin: async () => Buffer.from("y\n") }
        await world.type(command)
        await world.type(command)
      } else {
        const before = world.objects()
        expect(await world.screen("r")).toMatch(/Dry run.* y yes/s)
        expect(world.objects()).toEqual(before)
        await world.screen("r", "y")
        world.cluster.run("60s")
      }
      expect(world.shell("app", "cat /data/table")).toBe("row")
      expect(world.problems).toEqual([])
    })
  },
)

it("a service outside a stack returns to its first revision, also when none of those tasks is kept", async () => {
  const world = new Troubled()
  await world.type("service create -d --name web nginx")
  await world.type("service update -d --entrypoint false web")
  world.cluster.run("60s")
  expect(world.commands).toEqual(["drydock service rollback --to 1 web"])
})

describe("no rollback is offered", () => {
  it("to a release that never had a node", async () => {
    const world = new Troubled()
    await world.release(file(server(where("node.labels.a==b"))))
    await world.release(file(script("exit 2")))
    expect(world.problems).toMatchObject([{ Kind: "task" }])
    expect(world.commands).toEqual([])
  })

  it("to an older image, once the newer one has had the data", async () => {
    const world = new Troubled()
    await withRow(world, "stay")
    await world.type("service update -d --image alpine --entrypoint false shop_app")
    expect(world.commands).toEqual([])
    expect(unwrapped(await world.screen())).toContain("can still read the data")
  })

  it("to a release from before an upgrade by hand, but to that upgrade", async () => {
    const world = new Troubled()
    await withRow(world, "stay")
    await world.type("service update -d --image nginx:alpine shop_app")
    await world.release(file(database("stay").replace("nginx", "nginx:nosuch")))
    await world.type(world.commands.join())
    expect(world.status().services[0]?.Spec.TaskTemplate.ContainerSpec?.Image).toMatch(/^nginx:alpine/)
  })
})

it("a restart is not run if the node with the data was drained while the screen asked", async () => {
  const world = new Troubled()
  const home = await withRow(world, "per-node")
  await world.type("service update -d --restart-condition none shop_app")
  await switchHost(world, "crash", home)
  await switchHost(world, "start", home)

  const frame = await world.screen("r", () => world.type(`node update --availability drain ${home}`), "y")
  world.cluster.run("60s")
  expect(world.cluster.running("shop_app")).toEqual([])
  expect(frame).toContain("nothing was done")
})

it("an empty volume is only the last resort for a lost one, and has no key", async () => {
  const world = new Troubled()
  const home = await withRow(world, "stay")
  await switchHost(world, "crash", home)
  await world.type(`node rm ${home}`)

  expect(await world.screen()).not.toContain("--empty")
  expect(await world.screen("r")).toContain("no command repairs this")
  expect(unwrapped(await world.screen("enter"))).toMatch(
    /restore a backup.*loses all data in shop_data: drydock volume use --empty/,
  )
})

it("names stay operands of a command", () => {
  expect(commandLine(["volume", "use"], "-f", "a b$(c)")).toBe("drydock volume use -- -f 'a b$(c)'")
})

it("the key for a repair says so if there is no problem", async () => {
  expect(await new Troubled().screen("r")).toContain("there is no problem to repair")
})
