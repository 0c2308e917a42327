import { describe, expect, it } from "vitest"
import { ConnectionError } from "../../../client/errors.ts"
import { ProjectCluster } from "./project.ts"

const web = (tag: string, more = "") => `services: { web: { image: "nginx:${tag}", ${more} } }`
const withConfig = (content: string | number) =>
  `${web("1.26", "configs: [page]")}\nconfigs: { page: { content: "${content}" } }`
const isRelease = (request: Request) => request.method === "POST" && request.url.includes("/drydock/stacks/")

const running = (project: ProjectCluster, service = "web") =>
  project
    .started(service)
    .flatMap(({ State, Request }) => (State.Status === "running" ? Request.spec.ContainerSpec?.Image : []))
const releases = async (project: ProjectCluster) =>
  JSON.parse((await project.run("stack", "history", "--json", "shop")).text).Releases
const rollBack = (project: ProjectCluster, ...flags: string[]) => project.run("stack", "rollback", ...flags, "shop")

/** Does something else just before the command's next request that `matches`. */
function before(project: ProjectCluster, matches: (request: Request) => boolean, act: () => unknown) {
  project.intercept = async (request, send) => {
    if (!matches(request)) return send()
    project.intercept = undefined
    await act()
    return send()
  }
}

describe.each(["drydock", "swarm"] as const)("a deploy to %s", (orchestrator) => {
  it.each([
    ["a change of mode", "z: { image: nginx, deploy: { mode: global } }", "", "mode change is not allowed"],
    ["a port that is taken", "z: { image: nginx, ports: ['80:81'] }", "", "port '80' is already in use"],
    [
      "a missing secret",
      "z: { image: nginx, secrets: [k] }",
      "secrets: { k: { external: true } }",
      "secret not found: k",
    ],
    ["a bridge", "z: { image: nginx, networks: [n] }", "networks: { n: { driver: bridge } }", "driver: overlay"],
    ["a network that has become internal", "", "networks: { default: { internal: true } }", "is not internal"],
    ["the name of a service outside the stack", "other: { image: nginx }", "", "name conflicts"],
  ])("changes nothing when it is refused for %s", async (_, service, rest, reason) => {
    const project = new ProjectCluster({ orchestrator })
    project.cluster.createService({ Name: "shop_other", TaskTemplate: { ContainerSpec: { Image: "redis" } } })
    await project.deploy("services: { api: { image: 'nginx:1.26' }, old: { image: redis }, z: { image: nginx } }", "-d")
    const state = project.objects()
    const file = `services: { api: { image: 'nginx:1.27', ports: ['80:80'] }, ${service} }\n${rest}`
    for (const flag of ["--dry-run", "--quiet"])
      expect(await project.deploy(file, "--prune", flag)).toEqual({ code: 1, text: expect.stringContaining(reason) })
    expect(project.objects()).toEqual(state)
  })

  it("can be repeated without spoiling the service's rollback", async () => {
    const project = new ProjectCluster({ orchestrator })
    await project.deploy(web("1.26"))
    for (const _ of [1, 2])
      expect(
        (await project.deploy("services: { web: { image: nosuch/web } }", "--timeout", "1m")).code,
      ).toBeGreaterThan(1)
    await project.run("service", "rollback", "shop_web")
    expect(running(project)).toEqual(["nginx:1.26"])
  })

  it("is superseded by a deploy that replaces its release", async () => {
    const project = new ProjectCluster({ orchestrator })
    await project.deploy(web("1.25"))
    before(
      project,
      ({ url }) => url.includes("/tasks"),
      () => project.deploy(web("1.27"), "-d"),
    )
    expect(await project.deploy(web("1.26"))).toEqual({ code: 6, text: expect.stringContaining("shop: superseded") })
  })

  it("succeeds with the old file after an automatic rollback", async () => {
    const project = new ProjectCluster({ orchestrator })
    const policy = "deploy: { update_config: { failure_action: rollback } }"
    await project.deploy(web("1.26", policy))
    expect((await project.deploy(web("1.27", `entrypoint: "false", ${policy}`))).code).toBe(4)
    expect((await project.deploy(web("1.26", policy))).code).toBe(0)
  })

  it("names a network's change that it cannot apply, and a service that has left the file", async () => {
    const project = new ProjectCluster({ orchestrator })
    await project.deploy("services: { old: { image: redis } }", "-d")
    const { code, text } = await project.deploy(`${web("1.26")}\nnetworks: { default: { attachable: true } }`, "-d")
    expect([code, text]).toEqual([0, expect.stringContaining("shop_default differs from the file in attachable")])
    expect(text).toContain("service old is not in the files")
    expect((await project.run("stack", "diff", "--compat", "spec", "shop")).code).toBe(1)
  })

  it("changes nothing when it is repeated while the registry does not answer", async () => {
    const project = new ProjectCluster({ orchestrator })
    await project.deploy(web("1.26"), "-d", "--resolve-image", "always")
    const state = project.objects()
    project.intercept = async ({ url }, send) =>
      url.includes("/distribution/") ? new Response("", { status: 429 }) : send()
    expect((await project.deploy(web("1.26"), "-d", "--resolve-image", "always")).text).toContain("is deployed stays")
    expect(project.objects()).toEqual(state)
  })

  it("refuses a renamed network that has the subnet of the old one", async () => {
    const project = new ProjectCluster({ orchestrator })
    const file = (name: string) =>
      `${web("1.26", `networks: [${name}]`)}\nnetworks: { ${name}: { ipam: { config: [subnet: 10.9.0.0/24] } } }`
    await project.deploy(file("a"))
    expect(await project.deploy(file("b"))).toEqual({
      code: 1,
      text: expect.stringContaining("overlaps that of shop_a"),
    })
  })

  it.each([
    ["[subnet: 10.9.0.0/16]", "[subnet: 10.9.5.0/24]", "network shop_b overlaps that of shop_a"],
    ["[subnet: 10.9.0.0/16, subnet: 10.9.5.0/24]", "[]", "network shop_a overlap each other"],
  ])("refuses a file whose networks have %s and %s", async (a, b, refusal) => {
    const project = new ProjectCluster({ orchestrator })
    const before = project.objects()
    const networks = `networks: { a: { ipam: { config: ${a} } }, b: { ipam: { config: ${b} } } }`
    const result = await project.deploy(`${web("1.26", "networks: [a, b]")}\n${networks}`)
    expect(result).toEqual({ code: 1, text: expect.stringContaining(refusal) })
    expect(project.objects()).toEqual(before)
  })

  it("stops no further replica when a broken release is tried again", async () => {
    const project = new ProjectCluster({ orchestrator })
    await project.deploy(web("1.25", "scale: 3"))
    for (const _ of [1, 2, 3]) expect((await project.deploy(web("1.26", 'scale: 3, entrypoint: "false"'))).code).toBe(3)
    expect(running(project).filter((image) => image === "nginx:1.25")).toHaveLength(2)
  })

  it("says that nodes keep the options of a volume", async () => {
    const project = new ProjectCluster({ orchestrator })
    const file = (size: string) =>
      `${web("1.26", "volumes: ['data:/d']")}\nvolumes: { data: { driver_opts: { type: tmpfs, device: tmpfs, o: size=${size} } } }`
    await project.deploy(file("1m"), "-d")
    expect((await project.deploy(file("2m"), "-d")).text).toContain("volume shop_data keeps its driver and options")
  })

  it("predicts the restart that a rotation causes", async () => {
    const project = new ProjectCluster({ orchestrator })
    for (const content of ["a", "b", "c"]) await project.deploy(withConfig(content), "--rotate")
    expect((await project.deploy(withConfig("two"), "--dry-run", "--rotate")).text).toContain(
      "1 task would start, 1 stop",
    )
  })

  it("has an unknown outcome if its manager is lost while it waits", async () => {
    const project = new ProjectCluster({ orchestrator })
    let isLost = false
    project.intercept = (request, send) => {
      isLost ||= request.url.includes("/tasks")
      return isLost ? Promise.reject(new ConnectionError("connection refused")) : send()
    }
    expect(await project.deploy(web("1.26"))).toEqual({ code: 7, text: expect.stringContaining("shop: unknown") })
  })
})

describe("a release", () => {
  const lastIsInvalid = "services: { a: { image: nginx }, z: { image: nginx, ports: ['80:80/sctp'] } }"

  it("is undone when only its last step is refused", async () => {
    const project = new ProjectCluster()
    const state = project.objects()
    expect((await project.deploy(lastIsInvalid)).code).toBe(1)
    expect(project.objects()).toEqual(state)
  })

  it("that is sent step by step does not exit with 1 once it has changed something", async () => {
    const outcome = await new ProjectCluster({ orchestrator: "swarm" }).deploy(lastIsInvalid)
    expect(outcome).toEqual({ code: 2, text: expect.stringContaining("stopped after 2 of 3 steps") })
  })

  it("that is paused goes on at the next deploy, once its failed replica has recovered", async () => {
    const project = new ProjectCluster({ workers: 0 })
    const shared = "scale: 2, volumes: ['data:/d']"
    const failsOnce = 'entrypoint: [sh, -c, "mkdir /d/tried && exit 1; sleep 9999"]'
    const file = (tag: string, more = "") => `${web(tag, `${shared}, ${more}`)}\nvolumes: { data: {} }`
    await project.deploy(file("1.25"))
    expect((await project.deploy(file("1.26", failsOnce))).code).toBe(3)
    project.cluster.run(30_000)
    expect((await project.deploy(file("1.26", failsOnce))).code).toBe(0)
    expect(running(project)).toEqual(["nginx:1.26", "nginx:1.26"])
  })

  it("lets two services swap their ports", async () => {
    const project = new ProjectCluster()
    const file = (a: number, b: number) =>
      `services: { a: { image: nginx, ports: ["${a}:80"] }, b: { image: nginx, ports: ["${b}:80"] } }`
    await project.deploy(file(81, 82))
    expect((await project.deploy(file(82, 81))).code).toBe(0)
    const portOf = (name: string) => project.cluster.service(name).Endpoint.Ports?.[0]?.PublishedPort
    expect([portOf("shop_a"), portOf("shop_b")]).toEqual([82, 81])
  })

  it("is committed once when its answer is lost", async () => {
    const project = new ProjectCluster()
    for (const command of [
      () => project.deploy(web("1.25")),
      () => project.deploy(web("1.26")),
      () => rollBack(project),
    ]) {
      project.intercept = async (request, send) => {
        const response = await send()
        if (!isRelease(request)) return response
        project.intercept = undefined
        throw new ConnectionError("connection reset")
      }
      expect((await command()).code).toBe(0)
    }
    expect(await releases(project)).toHaveLength(3)
    expect(running(project)).toEqual(["nginx:1.25"])
  })

  it("has an unknown outcome at its timeout if the manager never answers", async () => {
    const project = new ProjectCluster()
    project.intercept = (request, send) => (isRelease(request) ? new Promise(() => {}) : send())
    const outcome = await project.deploy(web("1.26"), "--timeout", "1s")
    expect(outcome).toEqual({ code: 7, text: expect.stringContaining("drydock stack history shop") })
  })

  it.each([
    ["does not overwrite a release that was committed meanwhile", web("1.27"), 1, "nginx:1.27"],
    ["is the same release as an equal deploy at the same time", web("1.26"), 0, "nginx:1.26"],
    ["goes ahead beside a release of other services", "services: { db: { image: redis } }", 0, "nginx:1.26"],
  ])("%s", async (_, other, code, image) => {
    const project = new ProjectCluster()
    before(project, isRelease, () => project.deploy(other))
    expect((await project.deploy(web("1.26"))).code).toBe(code)
    expect(running(project)).toEqual([image])
  })

  it("may have more configs than fit into one request", async () => {
    const project = new ProjectCluster()
    const names = ["a", "b", "c", "d"]
    const file = `${web("1.26", `configs: [${names}]`)}\nconfigs: { ${names.map((name) => `${name}: { file: big }`)} }`
    for (const letter of ["x", "y", "y"]) {
      project.write("big", letter.repeat(900_000))
      expect((await project.deploy(file, "--rotate")).code).toBe(0)
      expect(project.shell("web", "head -c 2 /d")).toBe(letter + letter)
    }
    expect(await releases(project)).toHaveLength(2)
  })

  it("is sent step by step if its services alone are too large", async () => {
    const project = new ProjectCluster()
    project.write("big.env", Array.from({ length: 30 }, (_, i) => `V${i}=${"x".repeat(50_000)}\n`).join(""))
    const services = ["a", "b", "c"].map((name) => `${name}: { image: nginx, env_file: big.env, scale: 0 }`)
    const outcome = await project.deploy(`services: { ${services} }`, "-d")
    expect(outcome).toEqual({ code: 0, text: expect.stringContaining("more than the 4 MiB of a release") })
    expect(project.cluster.services()).toHaveLength(3)
  })
})

describe("stack rollback", () => {
  it("returns to the services and configs of the release before, and says what it does not undo", async () => {
    const project = new ProjectCluster()
    await project.deploy(withConfig("one"))
    await project.deploy(withConfig("two").replace("web:", "site:"), "--rotate", "--prune")
    expect(await rollBack(project)).toEqual({ code: 0, text: expect.stringContaining("are not undone") })
    expect(project.shell("web", "cat /page")).toBe("one")
    expect(running(project, "site")).toEqual([])
    const { text } = await project.run("stack", "history", "shop")
    expect(text).toMatch(/^3 .* rollback to 1 .* created web \(nginx:1.26\); removed site$/m)
  })

  it("does not bring back the undone release when it is repeated", async () => {
    const project = new ProjectCluster()
    for (const tag of ["1.25", "1.26"]) await project.deploy(web(tag))
    await rollBack(project)
    expect(await rollBack(project)).toEqual({ code: 1, text: expect.stringContaining("--to") })
    expect(running(project)).toEqual(["nginx:1.25"])
    await rollBack(project, "--to", "2")
    expect(running(project)).toEqual(["nginx:1.26"])
  })

  it("passes over a release whose update was paused", async () => {
    const project = new ProjectCluster()
    const policy = "deploy: { update_config: { failure_action: pause } }"
    for (const file of [web("1.25"), web("1.26", `entrypoint: "false", ${policy}`), web("1.27")])
      await project.deploy(file)
    expect((await rollBack(project)).code).toBe(0)
    expect(running(project)).toEqual(["nginx:1.25"])
    expect((await project.run("stack", "history", "shop")).text).toMatch(/^2 .* deploy +failed/m)
  })

  it("does not return to a release whose service was rolled back by hand", async () => {
    const project = new ProjectCluster()
    for (const tag of ["1.24", "1.25", "1.26"]) await project.deploy(web(tag))
    await project.run("service", "rollback", "shop_web")
    expect((await rollBack(project)).code).toBe(0)
    expect(running(project)).toEqual(["nginx:1.25"])
  })

  it("has the configs of all kept releases, and older versions are removed", async () => {
    const project = new ProjectCluster()
    for (let number = 1; number <= 14; number++) await project.deploy(withConfig(number), "--rotate", "-d")
    expect(project.objects().configs).toHaveLength(11)
    expect((await rollBack(project, "--to", "4")).text).toContain("has no release 4; the cluster keeps 5, 6")
    await rollBack(project, "--to", "5")
    expect(project.shell("web", "cat /page")).toBe("5")
  })

  it("is refused if a config of the release was removed", async () => {
    const project = new ProjectCluster()
    for (const content of ["one", "two"]) await project.deploy(withConfig(content), "--rotate")
    await project.run("config", "rm", "shop_page")
    expect(await rollBack(project)).toEqual({ code: 1, text: expect.stringContaining("of release 1 was removed") })
  })

  it("says that Docker's swarm keeps no releases", async () => {
    const outcome = await rollBack(new ProjectCluster({ orchestrator: "swarm" }))
    expect(outcome).toEqual({ code: 1, text: expect.stringContaining("keeps no releases") })
  })
})

describe("stack rm", () => {
  it("deletes the stack's releases", async () => {
    const project = new ProjectCluster()
    const state = project.objects()
    await project.deploy(withConfig("one"))
    await project.run("stack", "rm", "shop")
    expect(project.objects()).toEqual(state)
  })

  it("ends, and leaves the network, when the stack is deployed again meanwhile", async () => {
    const project = new ProjectCluster()
    await project.deploy(web("1.25"))
    before(
      project,
      ({ url }) => url.includes("/tasks"),
      () => project.deploy(web("1.26")),
    )
    expect((await project.run("stack", "rm", "shop")).text).toContain("was deployed again")
    expect(running(project)).toEqual(["nginx:1.26"])
  })
})
