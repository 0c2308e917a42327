import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { containerKeysOf } from "../../../core/model/labels/values/container-keys.ts"
import { Cluster } from "../../../sim/index.ts"
import { drydock } from "../helper.ts"
import { ProjectCluster } from "./project.ts"

const app = (keys: string): string => `services: { app: { image: nginx, ${keys} } }`

describe.each(["swarm", "spec"] as const)("with --compat %s", (compat) => {
  const deploy = (world: ProjectCluster, text: string) =>
    world.deploy(text, "--compat", compat, "-c", "compose.yaml", "--timeout", "2m")

  it("a loopback port stays private in a deploy of what stack config prints", async () => {
    const world = new ProjectCluster({ workers: 0 })
    const stdin = app("ports: ['127.0.0.1:8080:80', '[::1]:53:53/udp']")
    await deploy(world, (await drydock(["stack", "config", "-c", "-"], {}, { stdin })).stdout)
    expect((await world.run("ps", "--format", "{{.Ports}}")).text).toBe("[::1]:53->53/udp, 127.0.0.1:8080->80/tcp\n")
  })

  it("a loopback port stays private through a start-first update and its rollback on one node", async () => {
    const world = new ProjectCluster({ workers: 0 })
    const keys =
      "ports: ['127.0.0.1:8080:80'], deploy: { update_config: { order: start-first }, rollback_config: { order: start-first } }"
    const { text } = await deploy(world, app(keys))
    expect(text).toContain("app is updated and rolled back stop-first")
    expect(text).not.toMatch(/ignoring/i)
    expect(await deploy(world, app(`${keys}, hostname: b`))).toMatchObject({ code: 0 })
    expect(await world.run("service", "rollback", "shop_app")).toMatchObject({ code: 0 })
    expect(world.started("app")).toHaveLength(3)
    expect((await world.run("ps", "--format", "{{.Ports}}")).text).toBe("127.0.0.1:8080->80/tcp\n")
  })

  it.each([
    app("ports: ['127.0.0.1:8080:80'], deploy: { replicas: 3 }"),
    app("network_mode: 'container:vpn'"),
    `${app("ports: ['80:80']")}\nnetworks: { default: { driver_opts: { com.docker.network.bridge.host_binding_ipv4: 127.0.0.1 } } }`,
  ])("the command and the library refuse %s", async (text) => {
    const world = new ProjectCluster()
    expect(await deploy(world, text)).toEqual({ code: 1, text: expect.stringContaining("without its restriction") })
    expect(world.objects().services).toEqual([])
    expect(() => new Cluster({ seed: 1, managers: 1, workers: 1 }).deploy({ text }, "shop", { compat })).toThrow(
      "without its restriction",
    )
  })

  it("mounts of the project's files are named, and those of a host's files are not", () => {
    const text = app("volumes: ['./app.conf:/a:ro', '../shared:/b', '/var/log:/c']")
    const said = new Cluster({ seed: 1, managers: 1, workers: 0 }).deploy({ text, dir: "/srv/shop" }, "shop", {
      compat,
    })
    expect(said).toEqual([
      expect.stringContaining("app mounts /srv/shop/app.conf, /srv/shared, which stack deploy does not copy"),
    ])
  })
})

describe("a plain deploy", () => {
  const readFile = (path: string) =>
    path === "/shop/.env"
      ? Result.succeed(Buffer.from("PASSWORD=hunter2\nIMAGE=nginx\nUNUSED=1"))
      : Result.fail(`open ${path}: no such file or directory`)
  const deploy = (text: string, env = {}) =>
    new Cluster({ seed: 1, managers: 1, workers: 0 }).deploy({ text, dir: "/shop" }, "shop", { readFile, env })

  it("honours the keys that restrict, and ignores those that permit", async () => {
    const world = new ProjectCluster()
    const keys =
      "network_mode: none, ipc: none, cgroupns_mode: private, cgroup_parent: a, tmpfs: '/t:noexec', privileged: true, security_opt: [no-new-privileges, seccomp=unconfined]"
    const { text } = await world.deploy(app(keys), "--compat", "swarm", "-c", "compose.yaml")
    expect(text).toContain("Ignoring unsupported options: privileged\n")
    expect(text).toContain("seccomp=unconfined needs --compat spec")
    expect(
      containerKeysOf(
        world.cluster.request({ op: "service.inspect", name: "shop_app", insertDefaults: false }).Spec.TaskTemplate,
      ),
    ).toEqual({
      NetworkMode: "none",
      IpcMode: "none",
      CgroupnsMode: "private",
      CgroupParent: "a",
      Tmpfs: { "/t": "noexec" },
      SecurityOpt: ["no-new-privileges"],
    })
  })

  it.each(["swarm", "spec"])("names an ignored key again when its service fails, with --compat %s", async (compat) => {
    const failing = { image: "alpine", command: "false", deploy: { restart_policy: { condition: "none" } } }
    const file = JSON.stringify({ services: { vpn: { ...failing, privileged: true }, web: failing } })
    const { code, text } = await new ProjectCluster().deploy(file, "--compat", compat, "-c", "compose.yaml")
    expect(code).toBe(2)
    expect(text.match(/^shop_\w+: failed:|Its key \w+ was ignored/gm)).toEqual([
      "shop_vpn: failed:",
      "Its key privileged was ignored",
      "shop_web: failed:",
    ])
  })

  it.each([
    ["depends_on", "depends_on: [db]"],
    ["oom_score_adj", "oom_score_adj: 100"],
    ["networks.ipv4_address", "networks: { default: { ipv4_address: 10.0.1.9 } }"],
  ])("says that it ignores %s, which Docker does not mention", async (key, line) => {
    const file = `services: { db: { image: nginx }, app: { image: nginx, ${line} } }`
    const world = new ProjectCluster()
    const plain = await world.deploy(file, "--compat", "swarm", "-c", "compose.yaml", "--detach")
    expect(plain).toEqual({ code: 0, text: expect.stringContaining(`Ignoring ${key} of app: `) })
    expect((await world.deploy(file, "--detach")).text).not.toContain(`Ignoring ${key} of app: `)
  })

  it.each(["/t:size=1m", "/t"])("says that it ignores the tmpfs %s", async (mount) => {
    const { text } = await new ProjectCluster().deploy(
      app(`tmpfs: '${mount}'`),
      "--compat",
      "swarm",
      "-c",
      "compose.yaml",
    )
    expect(text).toContain(`${mount} needs --compat spec`)
  })

  it.each(["{ A: $PASSWORD }", "[PASSWORD]"])(
    "names the variable that only .env sets in the environment %s",
    (value) => {
      const text = app(`environment: ${value}`)
      expect(deploy(text)).toEqual([
        "a stack does not read .env, which sets PASSWORD. To use it, deploy with --compat spec",
      ])
      expect(deploy(text, { PASSWORD: "other" })).toEqual([])
    },
  )

  it.each([
    app("mem_limit: 1g"),
    app("depends_on: { db: { condition: service_started } } }, db: { image: redis"),
    app("profiles: [a], env_file: missing.env"),
    app(`pull_policy: always,\n hostname: "\${NAME:?}"`),
    `name: shop\n${app("")}`,
    `version: "2.4"\n${app("")}`,
    "services: { app: { image: $IMAGE } }",
  ])("points to --compat spec when it refuses %s", (text) => {
    expect(() => deploy(text)).toThrow("--compat spec")
  })

  it("does not point there for a unit that both refuse, and names the right one", () => {
    const text = app("deploy: { resources: { limits: { memory: 512Mi } } }")
    expect(() => deploy(text)).toThrow(/hint: write M instead of Mi: .*1024$/)
  })

  it.each(["cpus: 500m", "scale: many", "ports: ['80:80:80:80']"])(
    "does not point there for %s, which both refuse",
    (line) => {
      expect(() => deploy(app(line))).toThrow(/^(?!.*--compat)/s)
    },
  )

  it("names the variable that leaves an image without its tag", () => {
    const text = `services: { app: { image: "\${REPO:-nginx}:\${TAG}", hostname: $NAME } }`
    expect(() => deploy(text)).toThrow(/invalid reference format.*hint: check the value of TAG: an unset/s)
  })

  it("does not point there for a typo", () => {
    expect(() => deploy(app("portz: []"))).toThrow(/did you mean ports\?$/)
  })
})
