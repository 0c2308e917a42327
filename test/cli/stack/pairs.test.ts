import fc from "fast-check"
import { expect, it } from "vitest"
import { randomRuns } from "../../support/runs.ts"
import { ProjectCluster } from "./project.ts"

const oneOf = fc.constantFrom
const rarely = (usual: unknown[], ...others: unknown[]) =>
  fc.oneof({ weight: 12, arbitrary: oneOf(...usual) }, { weight: 1, arbitrary: oneOf(...others) })

/** Values that are easy to take for equal: empty and absent, false and absent, ports with the same target. */
const keys = (port: number) => ({
  image: oneOf("nginx", "nginx:1.27", "redis"),
  environment: oneOf(undefined, { A: "" }, { A: "1" }, { A: "1", B: "2" }),
  labels: oneOf(undefined, { x: "" }, { x: "1" }),
  init: oneOf(undefined, true, false),
  stop_grace_period: oneOf(undefined, "0s", "3s"),
  ports: rarely([undefined, [`${port}1:80`, `${port}3:80`], [`${port}2:80`, `${port}3:80`], ["80"]], ["813:80"]),
  networks: oneOf(undefined, ["back"], ["default", "back"]),
  secrets: rarely([undefined, ["key"], [{ source: "key", target: "other" }]], ["absent"]),
  configs: oneOf(undefined, ["page"]),
  deploy: rarely([undefined, { replicas: 0 }, { replicas: 2 }, { update_config: { parallelism: 0 } }], {
    mode: "global",
  }),
})

/** The second differs from the first in few keys, so that a difference which is overlooked is often the only one. */
const servicePair = (port: number, more = {}) => {
  const service = fc.record({ ...keys(port), ...more })
  const changed = fc.subarray(Object.keys({ ...keys(port), ...more }), { maxLength: 2 })
  return fc
    .tuple(service, service, changed)
    .map(([first, other, names]) => [
      first,
      { ...first, ...Object.fromEntries(names.map((key) => [key, Object(other)[key]])) },
    ])
}

const projectKeys = {
  depends_on: oneOf(undefined, ["a"], { a: { condition: "service_completed_successfully" } }),
  shm_size: oneOf(undefined, "1m"),
}

const rest = fc.record({
  hasThird: fc.boolean(),
  internal: rarely([false], true),
  key: oneOf("one", "one", "two"),
  page: oneOf("one", "one", "two"),
})

const stackPair = (compat: string) =>
  fc
    .tuple(servicePair(81), servicePair(82, compat === "spec" ? projectKeys : {}), servicePair(83), rest, rest)
    .map(([a, b, c, ...others]) =>
      others.map(({ hasThird, internal, key, page }, at) => ({
        key,
        page,
        "compose.yaml": JSON.stringify({
          services: { a: a[at], b: b[at], ...(hasThird && { c: c[at] }) },
          networks: { back: { internal: internal && at === 1 } },
          secrets: { key: { file: "key" }, absent: { external: true } },
          configs: { page: { file: "page" } },
        }),
      })),
    )

/** The specs with what their references stand for, so that those of two clusters can be compared. */
function specsOf(project: ProjectCluster) {
  const { services, networks, secrets, configs } = project.objects()
  const meanings = new Map(
    [...networks, ...secrets, ...configs].map(({ ID, Spec }) => [ID, Object(Spec).Data ?? Spec.Name]),
  )
  const byName = Object.fromEntries(services.map(({ Spec }) => [Spec.Name, Spec]))
  const plain = (key: string, value: string) =>
    /^(Secret|Config)Name$/.test(key) ? undefined : (meanings.get(value) ?? value)
  return JSON.parse(JSON.stringify(byName, plain))
}

type State = ReturnType<ProjectCluster["objects"]>

/** What has really changed, as a dry run begins its lines. */
const changes = (before: State, after: State) =>
  (["network", "secret", "config", "service"] as const).flatMap((kind) => {
    const byName = (state: State) =>
      new Map(state[`${kind}s`].map(({ ID, Spec }) => [Spec.Name, JSON.stringify([ID, Spec])]))
    const [was, is] = [byName(before), byName(after)]
    const changed = [...new Set([...was.keys(), ...is.keys()])].filter((name) => was.get(name) !== is.get(name))
    return changed.map((name) => `${was.has(name) ? (is.has(name) ? "~" : "-") : "+"} ${kind} ${name}`)
  })

it.each([
  ["swarm", "drydock"],
  ["spec", "drydock"],
  ["swarm", "swarm"],
  ["spec", "swarm"],
] as const)(
  "previews, repetitions and rollbacks agree with the deploy: --compat %s on %s",
  async (compat, orchestrator) => {
    const run = (project: ProjectCluster, files: object | undefined, ...args: string[]) => {
      for (const [name, text] of Object.entries(files ?? {})) project.write(name, text)
      return project.run("stack", ...args, "--compat", compat, "-c", "compose.yaml", "shop")
    }
    // A server that another service waits to complete is a migration that never ends.
    const deploy = (project: ProjectCluster, files: object | undefined, ...flags: string[]) =>
      run(project, files, "deploy", "-d", "--stop-migrations", "--resolve-image", "never", ...flags)
    const property = fc.asyncProperty(
      stackPair(compat),
      fc.subarray(["--prune", "--rotate"]),
      async ([first, second], flags) => {
        const project = new ProjectCluster({ orchestrator, workers: 0 })
        fc.pre((await deploy(project, first, "--rotate")).code === 0)
        const [before, firstSpecs] = [project.objects(), specsOf(project)]

        const dryRun = await deploy(project, second, "--dry-run", ...flags)
        expect(project.objects()).toEqual(before)
        const deployed = await deploy(project, second, ...flags)
        expect(deployed.code, deployed.text).toBe(dryRun.code)
        const after = project.objects()
        if (deployed.code !== 0) return void expect([deployed.code, after]).toEqual([1, before])
        expect(changes(before, after).sort()).toEqual([...(dryRun.text.match(/^[-+~] \S+ \S+/gm) ?? [])].sort())

        // A first deploy compares nothing, so it shows what the second file means.
        const fresh = new ProjectCluster({ orchestrator, workers: 0 })
        await deploy(fresh, second)
        expect(specsOf(project)).toEqual({ ...(flags.includes("--prune") ? {} : firstSpecs), ...specsOf(fresh) })

        expect((await deploy(project, second, ...flags)).code).toBe(0)
        expect(project.objects()).toEqual(after)
        expect(await run(project, second, "diff")).toEqual({ code: 0, text: expect.stringContaining("no changes") })

        if (orchestrator === "swarm") return
        expect(await project.run("stack", "rollback", "-d", "--stop-migrations", "--to", "1", "shop")).toMatchObject({
          code: 0,
        })
        expect(specsOf(project)).toEqual(firstSpecs)
      },
    )
    await fc.assert(property, { numRuns: randomRuns(30) })
  },
)
