import { expect, it } from "vitest"
import { deployProject } from "../../../cli/library/index.ts"
import { Cluster } from "../../../sim/index.ts"
import { Checkout, sleeper } from "../../client/deploy/project.ts"

const visit = (cluster: Cluster) => cluster.exec(cluster.running("guestbook_proxy")[0], "wget -qO- 127.0.0.1").stdout

it("a test deploys the guestbook in the same way each time, and its database keeps its rows through a drain", async () => {
  const runs = []
  for (const path of ["examples/guestbook", "examples/guestbook/compose.yaml"]) {
    const cluster = new Cluster({ seed: 1, managers: 3, workers: 1 })
    expect(await deployProject(cluster, { path })).toContain("5 of 5 services converged")
    runs.push([cluster.now, cluster.tasks().map(({ ID, NodeID }) => [ID, NodeID])])
    expect(visit(cluster)).toBe("Hello, visitor 1\n")
    cluster.drain(cluster.hostOf(cluster.running("guestbook_db")[0]))
    cluster.converge()
    expect(visit(cluster)).toBe("Hello, visitor 2\n")
  }
  expect(runs[1]).toEqual(runs[0])
})

it("a broken release is rolled back, and throws with the command's exit code and the task's log", async () => {
  const shop = new Checkout()
  shop.save({ app: { ...sleeper, command: ["sh", "-c", "$SCRIPT"] } })
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 1 })
  const deploy = (SCRIPT: string) => deployProject(cluster, { path: shop.folder, name: "test", env: { SCRIPT } })
  await deploy("sleep 1d")
  await expect(deploy("echo no config; exit 1")).rejects.toMatchObject({
    exitCode: 4,
    message: expect.stringContaining("no config"),
  })
  expect(cluster.running("test_app")).toHaveLength(1)
})

it("a build that needs BuildKit is not advised to set a variable that deployProject overrides", async () => {
  const shop = new Checkout()
  shop.save({ app: { build: { dockerfile_inline: "FROM busybox\nRUN --mount=type=cache,target=/cache true" } } })
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
  await expect(deployProject(cluster, { path: shop.folder })).rejects.toThrow("with cluster.command()")
})

it("cluster.deploy refuses a project with the line to write instead", () => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
  for (const options of [{}, { compat: "spec" } as const])
    expect(() => cluster.deploy({ path: "examples/guestbook/compose.yaml" }, "book", options)).toThrow(
      'await deployProject(cluster, { path: "examples/guestbook/compose.yaml", name: "book" })',
    )
})

it.each([
  [{ env: ["TAG=1"] }, "env is an object"],
  [{ args: "--detach" }, "args is a list"],
])("deployProject refuses %j", async (wrong: object, message) => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
  await expect(deployProject(cluster, { path: "examples/guestbook", ...wrong })).rejects.toThrow(message)
})
