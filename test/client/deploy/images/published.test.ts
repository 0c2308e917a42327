import { describe, expect, it } from "vitest"
import { Checkout, sleeper } from "../project.ts"

/** The registry's image has no VERSION. */
const app = { ...sleeper, image: "alpine:3.20", build: "." }
const pulling = { ...app, pull_policy: "always" }

class Sources extends Checkout {
  constructor(services: object) {
    super({ workers: 0 })
    this.save(services)
    this.edit("1")
  }

  edit(version: string): void {
    this.write("Dockerfile", `FROM busybox\nENV VERSION=${version}\n`)
  }

  breakBuild(): void {
    this.write("Dockerfile", "FROM busybox\nCOPY missing /\n")
  }

  answerLookups(status: number, body: object = { message: "no" }): void {
    this.intercept = async (request, send) =>
      request.url.includes("/distribution/") ? Response.json(body, { status }) : send()
  }

  runs(service = "app"): string {
    return this.shell(service, "echo $VERSION") || "published"
  }
}

describe("a service with image and build", () => {
  it.each([
    ["always", "published"],
    ["missing", "published"],
    ["build", "1"],
    [undefined, "1"],
  ])("that is new and has the policy %s runs version %s, as do others with its image", async (pull_policy, version) => {
    const shop = new Sources({ app: { ...app, pull_policy }, worker: { ...sleeper, image: app.image } })
    const plan = await shop.deploys()
    expect([shop.runs(), shop.runs("worker")]).toEqual([version, version])
    expect(plan.includes("app: pulled, not built")).toBe(version === "published")
  })

  it("stays pulled while its registry is down, until its policy changes", async () => {
    const shop = new Sources({ app: pulling })
    await shop.deploys()
    shop.answerLookups(500)
    expect(await shop.deploys()).toMatch(/no changes\n.*app: pulled, not built/)

    shop.save({ app: { ...app, pull_policy: "build" } })
    await shop.deploys()
    expect(shop.runs()).toBe("1")
  })

  it.each([
    ["lacks the image", 404, undefined],
    ["has only another platform", 200, { Descriptor: {}, Platforms: [{ os: "linux", architecture: "s390x" }] }],
  ])("is built if the registry %s, and also once that has changed", async (_, status, body) => {
    const shop = new Sources({ app: pulling })
    shop.answerLookups(status, body)
    expect(await shop.deploys()).toContain("no registry offers its image")

    shop.intercept = undefined
    shop.edit("2")
    expect(await shop.deploys()).toContain("counts only for a new service")
    expect(shop.runs()).toBe("2")
  })

  it("is pulled by --no-build for that deploy only", async () => {
    const shop = new Sources({ app })
    await shop.deploys()
    shop.save({ app: pulling })
    shop.breakBuild()
    expect(await shop.deploys(1)).toContain("deploy with --no-build")
    expect(await shop.deploys(0, "--no-build")).toContain("app: pulled, not built")
    expect(shop.runs()).toBe("published")
    expect((await shop.run("stack", "diff", "--no-build", "-c", "compose.yaml", "shop")).code).toBe(0)

    shop.edit("2")
    await shop.deploys()
    expect(shop.runs()).toBe("2")
  })
})

it("--no-build runs an earlier build only with pull_policy: never", async () => {
  const shop = new Sources({ app })
  await shop.deploys()
  shop.edit("2")
  shop.answerLookups(404)
  expect(await shop.deploys(1, "--no-build")).toContain("no registry offers alpine:3.20")

  shop.save({ app: { ...app, pull_policy: "never" } })
  await shop.deploys(0, "--no-build")
  expect(shop.runs()).toBe("1")
})

it("a pre_start step runs in its service's build, and not in the published image", async () => {
  const shop = new Sources({ app: { ...app, pre_start: [{ command: ["sh", "-c", 'test "$$VERSION" = 1'] }] } })
  await shop.deploys(0)
  expect(shop.runs()).toBe("1")
})

it("--no-build is refused for a service without image, so a failed build names the others", async () => {
  const shop = new Sources({ app, own: { ...app, image: undefined } })
  shop.breakBuild()
  expect(await shop.deploys(1, "--no-build")).toContain("service own has no image")
  expect(await shop.deploys(1, "own")).not.toContain("--no-build")
  expect(await shop.deploys(1)).toContain("deploy with: --no-build app")
  await shop.deploys(0, "--no-build", "app")
})

it("a dry run whose build fails prints the rest of the plan, and fails", async () => {
  const shop = new Sources({ app })
  await shop.deploys()
  const before = shop.objects()
  shop.breakBuild()
  shop.write("site/index.html", "hello")
  shop.save({ app, web: { ...sleeper, volumes: ["./site:/site:ro"] } })

  const text = await shop.deploys(1, "--dry-run")
  expect(text).toMatch(/~ app +image \S+ -> \(not built\)\n +\+ web/)
  expect(text).toContain("./site: a read-only copy")
  expect(shop.objects()).toEqual(before)
})
