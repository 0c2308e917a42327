import { expect, it, onTestFinished, vi } from "vitest"
import { withoutCredentials } from "../../../nodes/protocol/without-credentials.ts"
import { ImageRequestHandler } from "../../../sim/docker/engine/images/image-request-handler.ts"
import { ProjectCluster } from "./project.ts"

/** A cluster, and the pulls that its agents ask their engines for, as "image password". */
function withPulls() {
  const world = new ProjectCluster()
  const pulls: Array<string> = []
  const { pull } = ImageRequestHandler.prototype
  const spy = vi.spyOn(ImageRequestHandler.prototype, "pull").mockImplementation(function (
    this: ImageRequestHandler,
    now,
    image,
    auth,
  ) {
    pulls.push(`${image} ${auth && JSON.parse(Buffer.from(auth, "base64").toString()).password}`)
    return pull.call(this, now, image, auth)
  })
  onTestFinished(() => spy.mockRestore())
  const deploy = (image: string, password: string, keys = "") => {
    const auths = { [image.replace(/\/.*/, "")]: { auth: btoa(`ci:${password}`) } }
    world.write("config.json", JSON.stringify({ auths }))
    return world.deploy(`services: { app: { image: "${image}", ${keys} } }`, "--with-registry-auth", "--timeout", "2m")
  }
  return { world, pulls, deploy }
}

it.each(["service rollback shop_app", "service rollback --to 1 shop_app", "stack rollback shop"])(
  "%s pulls with the newest login",
  async (line) => {
    const { world, pulls, deploy } = withPulls()
    await deploy("a.test/app:1", "monday")
    await deploy("a.test/app:2", "tuesday")
    await deploy("a.test/app:2", "wednesday")
    await world.run(...line.split(" "))
    expect(pulls.at(-1)).toBe("a.test/app:1 wednesday")
  },
)

it("an automatic rollback pulls with the login of the update that failed", async () => {
  const { pulls, deploy } = withPulls()
  await deploy("a.test/app:1", "monday")
  await deploy(
    "a.test/app:2",
    "tuesday",
    "entrypoint: 'false', deploy: { update_config: { failure_action: rollback } }",
  )
  expect(pulls.at(-1)).toBe("a.test/app:1 tuesday")
})

it.each(["", "entrypoint: 'true', deploy: { mode: replicated-job }"])(
  "a new login starts nothing and changes no spec of a service with {%s}",
  async (keys) => {
    const { world, pulls, deploy } = withPulls()
    await deploy("a.test/app:1", "monday", keys)
    const before = world.objects()
    expect(await deploy("a.test/app:1", "tuesday", keys)).toMatchObject({ code: 0 })
    expect(world.objects()).toEqual(before)
    expect(world.started("app")).toHaveLength(1)
    await world.run("service", "update", "--force", "shop_app")
    expect(pulls.at(-1)).toBe("a.test/app:1 tuesday")
    const shown = Array.from(world.cluster.world.bestStore()?.all("services") ?? [], withoutCredentials)
    expect(JSON.stringify(shown)).not.toContain("RegistryAuth")
  },
)

it("each registry gets only its own login", async () => {
  const { world, pulls, deploy } = withPulls()
  await deploy("a.test/app:1", "for-a")
  await deploy("b.test/app:1", "for-b")
  for (const image of ["c.test/app:1", "a.test/app:2"])
    await world.run("service", "update", "--no-resolve-image", "--image", image, "shop_app")
  expect([...new Set(pulls)]).toEqual([
    "a.test/app:1 for-a",
    "b.test/app:1 for-b",
    "c.test/app:1 undefined",
    "a.test/app:2 for-a",
  ])
})

it("a pre_start step in another registry gets its own login, and each is renewed separately", async () => {
  const { world, pulls } = withPulls()
  const step = "{ image: b.test/alpine, command: 'true', per_replica: true }"
  async function pullsAfter(registry: string, password: string): Promise<ReadonlyArray<string>> {
    world.write("config.json", JSON.stringify({ auths: { [registry]: { auth: btoa(`ci:${password}`) } } }))
    await world.deploy(`services: { app: { image: a.test/app, pre_start: [${step}] } }`, "--with-registry-auth")
    await world.run("service", "update", "--force", "shop_app")
    return pulls.slice(-2).map((pull) => pull.replace(/\/\S+/, ""))
  }

  expect(await pullsAfter("b.test", "b1")).toEqual(["a.test undefined", "b.test b1"])
  expect(await pullsAfter("a.test", "a1")).toEqual(["a.test a1", "b.test b1"])
  expect(await pullsAfter("b.test", "b2")).toEqual(["a.test a1", "b.test b2"])
})
