import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { convertStack, loadProject, stackOf } from "../../../compose/index.ts"
import { readAs } from "../../../core/go/json/types.ts"
import { ServiceSpec } from "../../../core/model/service.ts"
import { createBody } from "../../../nodes/engine/docker/create-body.ts"
import { isEqualSpec } from "../../../scheduler/spec-equality.ts"
import { idOf, service } from "../fixtures.ts"
import { drydock } from "../helper.ts"

const mebibyte = 2 ** 20

/** Options, the same as keys of a compose file, and the container's HostConfig. */
const fields: ReadonlyArray<readonly [string, string, object]> = [
  ["--memory-swappiness 30", "mem_swappiness: 30", { MemorySwappiness: 30 }],
  ["--limit-memory 64M --memory-swap 32M", "mem_limit: 64M, memswap_limit: 96M", { MemorySwap: 96 * mebibyte }],
  ["--limit-memory 64M --memory-swap 0", "mem_limit: 64M, memswap_limit: 64M", { MemorySwap: 64 * mebibyte }],
  ["--limit-memory 64M --memory-swap -1", "mem_limit: 64M, memswap_limit: -1", { MemorySwap: -1 }],
  ["--limit-pids 9 --limit-cpu 0.5", "pids_limit: 9, cpus: 0.5", { PidsLimit: 9, NanoCpus: 5e8 }],
  ["--oom-score-adj 7", "oom_score_adj: 7", { OomScoreAdj: 7 }],
  ["--init --read-only", "init: true, read_only: true", { Init: true, ReadonlyRootfs: true }],
]

async function run(line: string, apiVersion = "1.52", present = service("web")) {
  const routes = {
    "GET /services/web": { body: present },
    "POST /services/create": { body: { ID: "id" } },
    [`POST /services/${idOf("web")}/update`]: { body: {} },
  }
  const { seen, stderr } = await drydock(["service", ...line.split(" ")], routes, { apiVersion })
  return { body: seen.at(-1)?.body, stderr }
}

const create = (options: string, apiVersion?: string) =>
  run(`create -d --no-resolve-image ${options} nginx`, apiVersion)

function deploy(keys: string) {
  const readFile = () => Result.fail("no such file")
  const files = [{ path: "c.yaml", text: `services: { web: { image: nginx, ${keys} } }` }]
  const project = loadProject({ files, paths: ["/w/c.yaml"], directory: "/w", env: {}, readFile, profiles: [] })
  return Result.map(
    convertStack(stackOf(Result.getOrThrow(project)), { namespace: "w", readFile }),
    ({ services }) => services[0],
  )
}

const stored = (body: unknown, level = "1.52"): ServiceSpec => Result.getOrThrow(readAs(ServiceSpec, body, level)).value

const containerOf = (body: unknown, level?: string): object =>
  createBody({ name: "web.1", labels: {}, spec: stored(body, level).TaskTemplate }, { attachments: [], files: [] })

it.each(fields)(
  "%s reaches the container from create, update and a compose file",
  async (options, keys, HostConfig) => {
    for (const { body, stderr } of [await create(options), await run(`update -d ${options} web`)]) {
      expect(stderr).toBe("")
      expect(containerOf(body)).toMatchObject({ HostConfig })
    }
    expect(containerOf(Result.getOrThrow(deploy(keys)))).toMatchObject({ HostConfig })
  },
)

describe("swap", () => {
  it("is refused without a memory limit", async () => {
    expect(readAs(ServiceSpec, (await create("--memory-swap 1G")).body, "1.52")).toMatchObject({
      failure: { status: 400, message: "memory swap provided, but no memory-limit was set" },
    })
  })

  it("of a compose file has no meaning without a memory limit, and must not be below it", () => {
    expect(Result.getOrThrow(deploy("memswap_limit: -1"))?.TaskTemplate.Resources).toEqual({})
    expect(deploy("mem_limit: 2G, memswap_limit: 1G")).toMatchObject({
      failure: [{ message: "service web: memswap_limit must not be less than the memory limit" }],
    })
  })

  it("is dropped below API 1.52, and the command says so", async () => {
    const { body, stderr } = await create("--limit-memory 64M --memory-swap 0", "1.51")
    expect(containerOf(body, "1.51")).not.toHaveProperty("HostConfig.MemorySwap")
    expect(stderr).toBe("SwapBytes was ignored: it requires API version 1.52, but the engine has 1.51\n")
  })

  it("of zero is a change that restarts tasks, and stays when another limit changes", async () => {
    const Spec = stored((await create("--limit-memory 64M --memory-swap 0")).body)
    expect(isEqualSpec(Spec, stored((await create("--limit-memory 64M")).body))).toBe(false)
    const { body } = await run("update -d --limit-memory 128M web", "1.52", service("web", { Spec }))
    expect(containerOf(body)).toMatchObject({ HostConfig: { MemorySwap: 128 * mebibyte } })
  })
})
