// docs/reference/shipped-images.md, "A first deploy".

import { describe, expect, it } from "vitest"
import { findShippedImages } from "../../../client/api/shipping.ts"
import type { Engine } from "../../../client/engine-client.ts"
import { CliError } from "../../../client/errors.ts"
import { findBases } from "../../../client/shipping/patches/bases.ts"
import { joined } from "../../../client/shipping/tar-stream.ts"
import { progressOf } from "../../../client/stream.ts"
import { file } from "../../../core/files/entry.ts"
import { repositoryOf } from "../../../core/image-name.ts"
import { minutes } from "../../../core/instant.ts"
import { runOnceLabel } from "../../../core/model/labels/values/dependencies.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { pack } from "../../../core/tar/tar.ts"
import { replicationOf } from "../../../nodes/manager/controlapi/images.ts"
import { patchFormat } from "../../../nodes/protocol/patches.ts"
import { Shipper, webSpec } from "./shipper.ts"

const managers = ["manager1", "manager2", "manager3"]

const large = (name: string): string =>
  Array.from({ length: 17 }, (_, at) => `${name}${at}`.padEnd(2 ** 20, "x")).join("")

/** A service that a failed pull would leave down for good. */
function oneTry(image: string, node?: string): ServiceSpec {
  const spec = webSpec(image, node)
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, RestartPolicy: { Condition: "none" } } }
}

function job(Image: string, labels: Readonly<Record<string, string>>, TotalCompletions = 1): ServiceSpec {
  const { Name, Labels, TaskTemplate } = oneTry(Image)
  return {
    Name,
    Labels: { ...Labels, ...labels },
    Mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions } },
    TaskTemplate: { ...TaskTemplate, ContainerSpec: { Image, Command: ["true"] } },
  }
}

/** The image "web" has a large layer for each name. Its upload has been deferred, and ends after `chunks` chunks. */
async function announced({ layers = ["a"], chunks = Number.POSITIVE_INFINITY } = {}) {
  const shop = new Shipper(3)
  const { cluster } = shop
  const steps = ["FROM nginx:alpine", ...layers.map((name) => `COPY ${name} /${name}`), "COPY page /page"]
  const files = layers.map((name) => [name, file(large(name))] as const)
  const body = pack([["Dockerfile", file(steps.join("\n"))], ["page", file("one")], ...files])
  await cluster.call(async () => {
    const request = { method: "POST", query: { t: "web" }, body, signal: new AbortController().signal } as const
    for await (const _ of progressOf(shop.client("laptop").stream("/build", request)));
  })

  const client = shop.client("manager1")
  let puts_max = 0
  const put: Engine["put"] = (path, options) =>
    puts_max-- > 0 ? client.put(path, options) : Promise.reject(new CliError("interrupted"))
  let rest = (): Promise<void> => expect.unreachable("the upload was not deferred")
  const { image } = await shop.ship({ manager: { ...client, put }, defer: (upload) => (rest = upload) })
  puts_max = chunks

  const outcome = () => cluster.request({ op: "stack.history", name: "shop" }).Releases.at(-1)?.Outcome
  async function settled() {
    const page = await shop.page()
    await cluster.run("10s")
    return [page, outcome()?.State]
  }
  return { shop, cluster, image, outcome, settled, upload: () => cluster.call(rest) }
}

describe("a release that is committed during its upload", () => {
  it.each(["worker1", "manager1", "manager2"])(
    "runs on %s, and is good once a majority has its image",
    async (node) => {
      const { shop, cluster, image, outcome, settled, upload } = await announced()
      expect(shop.release(oneTry(image, node)).Refusals[0]?.Message).toContain("no majority")
      expect(shop.release(oneTry(image, node), { duringUpload: true }).Refusals).toEqual([])
      await cluster.run("2m")
      expect([cluster.running("shop_web"), outcome()?.State]).toEqual([[], "deploying"])

      await upload()
      expect(await settled()).toEqual(["one", "good"])
      expect(cluster.world.bestStore()?.get("images", image)?.IsAwaited).toBeUndefined()
    },
  )

  it("is not good while no majority has its image, although its task runs", async () => {
    const { shop, cluster, image, settled, upload } = await announced()
    await upload()
    // The worker gets the image, and then the managers lose it.
    cluster.request({ op: "service.create", spec: { ...webSpec(image), Name: "other", Labels: {} } })
    await cluster.untilConverged()
    for (const name of managers) shop.host(name).chunks.clear()
    cluster.request({ op: "image.announce", image: shop.recorded({ image }) })
    await cluster.run("10s")

    expect(shop.release(webSpec(image), { duringUpload: true }).Refusals).toEqual([])
    expect(await settled()).toEqual(["one", "deploying"])
    await shop.ship()
    expect(await settled()).toEqual(["one", "good"])
  })

  it("is refused for a stack that has services, and for an image that nobody has announced", async () => {
    const { shop, image } = await announced()
    expect(shop.release(webSpec(`${image}0`), { duringUpload: true }).Refusals).not.toEqual([])
    shop.release(webSpec("nginx:alpine"))
    expect(shop.release(webSpec(image), { duringUpload: true }).Refusals[0]?.Message).toContain("no majority")
  })

  it("fails after five minutes without progress, and succeeds when it is deployed again", async () => {
    const { shop, cluster, image, outcome, settled, upload } = await announced({ chunks: 6 })
    shop.release(oneTry(image), { duringUpload: true })
    await expect(upload()).rejects.toThrow("interrupted")
    const problems = () => cluster.request({ op: "why" }).Problems
    const waiting = {
      Cause: expect.stringMatching(/waits for the upload/),
      Advice: expect.stringMatching(/deploy' again/),
    }
    // An upload that is announced again makes progress, and is no problem.
    for (let round = 0; round < 6; round++) {
      cluster.request({ op: "image.announce", image: shop.recorded({ image }) })
      await cluster.run("5s")
      expect(problems()).toEqual([])
    }
    await cluster.run("11s")
    expect(problems()).toMatchObject([{ ...waiting, Level: "warning" }])
    await cluster.run(minutes(4))
    expect(outcome()?.State).toBe("deploying")
    await cluster.run(minutes(2))
    expect(outcome()).toMatchObject({ State: "failed", Reason: expect.stringContaining("no progress for 5 minutes") })
    await cluster.run(minutes(10))
    expect(problems()).toMatchObject([{ ...waiting, Level: "failure" }])

    expect(await shop.ship()).toMatchObject({ image })
    shop.release(oneTry(image))
    expect(await settled()).toEqual(["one", "good"])
  })

  it("has its whole timeout after a slow upload, and no more", async () => {
    const { shop, cluster, image, outcome, upload } = await announced()
    shop.release(oneTry(image, "nowhere"), { duringUpload: true, timeout: minutes(1) })
    for (let round = 0; round < 3; round++) {
      await cluster.run(minutes(4))
      cluster.request({ op: "image.announce", image: shop.recorded({ image }) })
    }
    await upload()
    await cluster.run("40s")
    expect(outcome()?.State).toBe("deploying")
    await cluster.run("40s")
    expect(outcome()?.State).toBe("failed")
  })

  it("holds up neither another stack's image, nor its own next release", async () => {
    const { shop, cluster, image, settled, upload } = await announced({ chunks: 6 })
    shop.release(oneTry(image), { duringUpload: true })
    await upload().catch(() => {})
    await shop.build("two")
    const other = await shop.ship({ stack: "other" })
    cluster.request({ op: "service.create", spec: { ...webSpec(other.image), Name: "other", Labels: {} } })
    await cluster.run("10s")
    expect(cluster.running("other")).toHaveLength(1)

    await shop.deploy("three")
    expect(await settled()).toEqual(["three", "good"])
  })

  it.each(managers)("becomes good although %s crashes during the upload", async (crashed) => {
    const { shop, cluster, image, settled, upload } = await announced({ chunks: 9 })
    shop.release(oneTry(image, "manager2"), { duringUpload: true })
    await upload().catch(() => {})
    cluster.crash(crashed)
    await cluster.run("5s")
    const other = managers.find((name) => name !== crashed) ?? ""
    await shop.ship({ manager: shop.client(other) })
    cluster.start(crashed)
    shop.release(webSpec(image, "manager2"))

    expect(await settled()).toEqual(["one", "good"])
    expect(replicationOf(cluster.world.bestStore() ?? expect.unreachable(), image).IsHeld).toBe(true)
  })
})

describe("an image whose upload never ends, and which a later release has replaced", () => {
  async function replaced() {
    const { shop, cluster, image, upload } = await announced({ chunks: 6 })
    shop.release(oneTry(image), { duringUpload: true })
    await upload().catch(() => {})
    await shop.deploy("two")
    return { shop, cluster }
  }

  it("does not keep nodes from removing old images", async () => {
    const { shop, cluster } = await replaced()
    await shop.build("old")
    const { image } = await shop.ship({ stack: "other" })
    cluster.request({ op: "service.create", spec: { ...webSpec(image), Name: "other", Labels: {} } })
    await cluster.untilConverged()
    cluster.removeService("other")
    await cluster.run("65m")
    expect(shop.host("worker1").engine.image(image)).toBeUndefined()
  })

  it("is not returned to when that release's update fails, or by a client", async () => {
    const { shop, cluster, image, upload } = await announced({ chunks: 6 })
    shop.release(oneTry(image), { duringUpload: true })
    await upload().catch(() => {})
    const TaskTemplate = { ContainerSpec: { Image: "alpine", Command: ["false"] } }
    const UpdateConfig = { Parallelism: 1, FailureAction: "rollback", MaxFailureRatio: 0, Order: "stop-first" } as const
    const spec = { ...webSpec(image), TaskTemplate, UpdateConfig }
    shop.release(spec)
    await cluster.run("1m")

    const { UpdateStatus, Version } = cluster.world.bestStore()?.find("services", "name", spec.Name)[0] ?? {}
    const reason = "cannot roll back: the upload of the previous spec's image has not ended"
    expect(UpdateStatus).toMatchObject({ State: "paused", Message: expect.stringContaining(reason) })
    const update = {
      op: "service.update",
      name: spec.Name,
      version: Version?.Index ?? 0,
      spec,
      rollback: true,
    } as const
    expect(() => cluster.request(update)).toThrow(reason)
  })

  it("has no migration that the later release waits for", async () => {
    const { shop, cluster, image, outcome, upload } = await announced({ chunks: 6 })
    const migration = (image: string) => job(image, { [runOnceLabel]: "true" })
    expect(shop.release(migration(image), { duringUpload: true }).Refusals).toEqual([])
    await upload().catch(() => {})
    await cluster.run("10s")

    shop.release(migration("alpine"))
    await cluster.run("1m")
    expect(outcome()?.State).toBe("good")
  })

  it("has no scheduled run that keeps the later ones from starting", async () => {
    const { shop, cluster, image, upload } = await announced({ chunks: 6 })
    const scheduled = (image: string) => job(image, { "drydock.triggers": '{"Cron":"* * * * *"}' }, 0)
    const runs = () => cluster.world.bestStore()?.find("services", "name", "shop_web")[0]?.Runs
    expect(shop.release(scheduled(image), { duringUpload: true }).Refusals).toEqual([])
    await upload().catch(() => {})
    await cluster.run("90s")
    expect(runs()?.Current?.Number).toBe(1)

    shop.release(scheduled("alpine"))
    await cluster.run("150s")
    expect(runs()?.Last?.Result).toBe("succeeded")
  })

  it("is no base for the patches of that release", async () => {
    const { shop, cluster, image, upload } = await announced({ chunks: 6 })
    const findBase = async () => {
      const body = { Repository: repositoryOf(image), Layers: [] }
      const known = await cluster.call(() => findShippedImages(shop.client("manager1"), { body }))
      return findBases({ ...known, PatchFormat: patchFormat }, [])?.Image
    }
    await upload().catch(() => {})
    expect(await findBase()).toBeUndefined()
    await shop.ship()
    expect(await findBase()).toBe(image)
  })

  it("is not missed by a backup", async () => {
    const { shop, cluster } = await replaced()
    const request = { method: "POST", signal: new AbortController().signal } as const
    const backup = await cluster.call(() => joined(shop.client("manager1").stream("/drydock/backup", request)))
    const text = backup.toString("latin1")
    expect([/"Images":\d+/.exec(text)?.[0], /"Lacking":.*/.exec(text)?.[0]]).toEqual(['"Images":1', '"Lacking":[]}'])
  })
})

describe("the stages of a load", () => {
  const stagesOn = (shop: Shipper) => JSON.stringify(shop.host("worker1").engine.images()).match(/:stage-/g) ?? []

  it("are removed once the image is loaded", async () => {
    const { shop, cluster, image, upload } = await announced({ layers: ["a", "b"], chunks: 25 })
    shop.release(oneTry(image), { duringUpload: true })
    await upload().catch(() => {})
    await cluster.run("3m")
    expect(stagesOn(shop)).not.toEqual([])

    await shop.ship()
    expect([await shop.page(), stagesOn(shop)]).toEqual(["one", []])
  })

  it("are removed after a crash of their node", async () => {
    const { shop, cluster, image, upload } = await announced({ layers: ["a", "b"], chunks: 25 })
    shop.release(oneTry(image), { duringUpload: true })
    await upload().catch(() => {})
    await cluster.run("10s")
    expect(stagesOn(shop)).not.toEqual([])

    cluster.crash("worker1")
    cluster.removeService("shop_web")
    cluster.start("worker1")
    await cluster.run("5m")
    expect(stagesOn(shop)).toEqual([])
  })
})

it("a manager names its format of images, without which a client of 0.15.0 does not defer its uploads", async () => {
  const shop = new Shipper(1)
  const body = { Repository: "drydock.invalid/shop/web", Layers: [] }
  const known = await shop.cluster.call(() => findShippedImages(shop.client("manager1"), { body }))
  expect(known.Format).toBe(2)
})
