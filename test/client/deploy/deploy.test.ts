import * as Result from "effect/Result"
import { expect, it } from "vitest"
import { readProject } from "../../../client/compose/read-project.ts"
import { deploy } from "../../../client/deploy/deploy.ts"
import type { DeployEvent, DeployListener } from "../../../client/deploy/events.ts"
import { loadDeployable } from "../../../client/deploy/load.ts"
import type { DeployContext, DeployOptions } from "../../../client/deploy/options.ts"
import { Checkout, sleeper } from "./project.ts"

/** Deploys without a command line. */
class Shop extends Checkout {
  events: Array<DeployEvent> = []

  async call(options: DeployOptions & Pick<DeployListener, "ask"> = {}) {
    const context: DeployContext = {
      engine: this.engine(),
      host: "",
      cwd: this.folder,
      env: { DOCKER_CONFIG: this.folder, DOCKER_BUILDKIT: "0" },
      now: () => this.cluster.now,
      sleep: async (span_ms) => this.cluster.run(span_ms * 10),
    }
    const reader = { ...context, err: () => {}, stdin: async () => Buffer.alloc(0) }
    const choice = { files: [], envFiles: [], profiles: [], directory: "", name: "" }
    const project = Result.getOrThrow(await readProject(reader, choice, { forSwarm: true }, loadDeployable))
    this.events = []
    return deploy(context, project, { ...options, onEvent: (event) => this.events.push(event) })
  }

  /** The events of these types, in the order in which they came. */
  among(types: ReadonlyArray<DeployEvent["type"]>): ReadonlyArray<string> {
    return this.events.map(({ type }) => type).filter((type) => types.includes(type))
  }
}

it("a deploy reports its build, upload, plan, commit and verdict in this order, and returns its release", async () => {
  const shop = new Shop()
  shop.write("Dockerfile", "FROM alpine\n")
  shop.save({ app: { ...sleeper, image: "shop-app", build: "." } })
  expect((await shop.call()).release.Release).toBe(1)

  const steps = [
    "build-started",
    "build-ended",
    "upload-started",
    "upload-ended",
    "planned",
    "committed",
    "verdict",
  ] as const
  expect(shop.among(steps)).toEqual(steps)
  expect(shop.events).toContainEqual({ type: "verdict", verdict: "converged", converged: 1, services: 1 })
})

it("a dry run whose build fails still ends that build and reports a plan, and commits nothing", async () => {
  const shop = new Shop()
  shop.write("Dockerfile", "FROM alpine\nRUN exit 3\n")
  shop.save({ app: { build: "." } })
  await expect(shop.call({ dryRun: true })).rejects.toThrow("exit 3")
  expect(shop.events).toContainEqual({ type: "build-ended", outcome: "failed" })
  expect(shop.among(["planned", "committed"])).toEqual(["planned"])
  expect(shop.objects().services).toEqual([])
})

it("a deploy that would take a volume away goes on only with an answer that its question offers", async () => {
  const shop = new Shop()
  shop.save({ db: { ...sleeper, volumes: ["data:/data"] } }, { volumes: { data: {} } })
  await shop.call()
  shop.save({ db: { ...sleeper, volumes: ["other:/data"] } }, { volumes: { other: {} } })

  for (const ask of [undefined, async () => undefined, async () => "ship" as const])
    await expect(shop.call({ ask })).rejects.toThrow("db would lose its data in /data")
  const { release } = await shop.call({ ask: async ({ answers }) => answers[0] })
  expect(release.Release).toBe(2)
  expect(shop.among(["questions-ended", "planned"])).toEqual(["questions-ended", "planned"])
})
