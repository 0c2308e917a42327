import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { hostTarget } from "../../client/stack-target.ts"
import { convertStack, droppedText, ignoredText, loadProject, renderErrors, stackOf } from "../../compose/index.ts"
import { offeredFeatures } from "../../core/model/features.ts"
import { containerKeysOf } from "../../core/model/labels/values/container-keys.ts"
import { needsOf } from "../../core/model/labels/values/needs.ts"
import { allowances, labelsFor, type Offer } from "../../core/model/labels/values/offer.ts"

const readFile = (path: string) =>
  path === "/shop/profile.json"
    ? Result.succeed(Buffer.from('{\n "a": 1\n}'))
    : Result.fail(`open ${path}: no such file`)

function stackIn(text: string) {
  const input = {
    files: [{ path: "c.yaml", text }],
    paths: ["/shop/c.yaml"],
    directory: "/shop",
    env: {},
    profiles: [],
  }
  return stackOf(Result.getOrThrow(loadProject({ ...input, readFile })))
}

/** A service web with these keys, and a service db, for one node that allows everything. */
function convert(keys: string, offer: Partial<Offer> = {}, image = "image: x,") {
  const text = `services: { web: { ${image} ${keys} }, db: { image: y } }`
  const stack = stackIn(text)
  const Labels = labelsFor({ features: offeredFeatures, allowed: allowances, ...offer })
  const target = hostTarget({ nodeName: "one", description: { Engine: { Labels }, Resources: { NanoCPUs: 2e9 } } })
  const converted = convertStack(stack, { namespace: "shop", readFile, target })
  if (Result.isFailure(converted))
    return { said: ignoredText(stack.ignored) + renderErrors(converted.failure, "deploy") }
  const { services, dropped = [] } = converted.success
  const web = services.find(({ Name }) => Name === "shop_web")
  return { said: ignoredText(stack.ignored) + droppedText(dropped), web, keys: containerKeysOf(web?.TaskTemplate) }
}

it.each([
  ["[]", true],
  ["[drydock.volume=follow]", false],
  ["[drydock.volume./data=stay]", false],
  ["[drydock.volume=follow, drydock.volume./data=per-node]", true],
])("with the labels %s, pre_start on a cluster gets a note about its volume: %s", (labels, hasNote) => {
  const text = `services: { web: { image: x, pre_start: [{ command: ls }], volumes: ["data:/data"], deploy: { labels: ${labels} } } }
volumes: { data: {} }`
  const stack = stackIn(text)
  const one = hostTarget({
    nodeName: "one",
    description: { Engine: { Labels: labelsFor({ features: offeredFeatures, allowed: [] }) } },
  })
  const target = { ...one, nodesFor: () => [...one.managers, ...one.managers] }
  const { notes = [] } = Result.getOrThrow(convertStack(stack, { namespace: "shop", readFile, target }))
  expect(notes.some((note) => note.includes("each node has its own volumes"))).toBe(hasNote)
})

describe("a project's keys in labels", () => {
  it.each([
    ["privileged: true", ["privileged"]],
    ["security_opt: [systempaths=unconfined]", ["privileged"]],
    ["security_opt: [writable-cgroups=true]", ["privileged"]],
    ["annotations: { org.systemd.property.DeviceAllow: x }", ["privileged"]],
    ["post_start: [{ command: ls, privileged: true }]", ["privileged"]],
    ["pre_start: [{ command: ls, privileged: true, per_replica: true }]", ["privileged"]],
    ["devices: [/dev/dri]", ["devices"]],
    ["device_cgroup_rules: ['b *:* rwm']", ["devices"]],
    ["gpus: all", ["devices"]],
    ["runtime: nvidia", ["devices"]],
    ...["pid", "ipc", "uts", "cgroup", "userns_mode", "network_mode"].map((key) => [
      `${key}: host`,
      ["host-namespaces"],
    ]),
    ["shm_size: 1g, ipc: shareable, cgroup: private, network_mode: none, security_opt: [no-new-privileges]", []],
  ])("%s needs the daemon to allow %j", (keys, expected) => {
    const { web, said } = convert(String(keys), { devices: ["/dev/dri/card0"], gpus: ["0"], runtimes: ["nvidia"] })
    expect(said).toBe("")
    const needs = needsOf(web?.TaskTemplate)
    expect(needs.flatMap((need) => (need.kind === "allowance" ? need.name : []))).toEqual(expected)
  })

  it.each([
    ["devices: [/dev/serial/by-id/usb-stick]", { devices: ["/dev/serial/*"] }, { devices: ["/dev/serial0"] }],
    ["devices: [vendor.com/card=one]", { devices: ["vendor.com/card=one"] }, { devices: ["vendor.com/card=two"] }],
    ["gpus: [{ count: 2 }]", { gpus: ["0", "1"] }, { gpus: ["0"] }],
    ["gpus: [{ device_ids: ['1'] }]", { gpus: ["0", "1"] }, { gpus: ["0"] }],
    ["gpus: all", { devices: ["driver:amd"] }, { devices: ["/dev/dri/renderD128"] }],
    ["gpus: [{ driver: amd }]", { devices: ["driver:amd"] }, { gpus: ["0"] }],
    ["gpus: [{ driver: nvidia }]", { gpus: ["0"] }, { devices: ["driver:amd"] }],
    ["gpus: [{ capabilities: [compute] }]", { gpus: ["0"] }, { devices: ["driver:amd"] }],
    ["runtime: nvidia", { runtimes: ["nvidia"] }, { runtimes: ["runc"] }],
  ])("%s is kept for a node with %j and dropped for one with %j", (keys, has, lacks) => {
    expect(convert(keys, has)).toMatchObject({ said: "" })
    expect(convert(keys, lacks).said).toMatch(/^Ignoring \S+ of web: no node that can run the service has /)
    expect(convert(keys, lacks).keys).toEqual({})
  })

  it.each([
    ["pid: 'service:db'", "Run both programs in one container"],
    ["ipc: 'container:other'", "Run both programs in one container"],
    ["volumes_from: [db]", "Mount a named volume in both services"],
    ["container_name: www", "add the name to its network's aliases"],
    ["restart: 'no'", "set deploy.restart_policy.condition"],
  ])("%s gets one message", (keys, advice) => {
    const { said, keys: carried } = convert(keys)
    expect(said.trim().split("\n")).toEqual([expect.stringContaining(advice)])
    expect(carried).toEqual({})
  })

  it.each([
    ["runtime: runsc", { runtimes: ["runsc"] }],
    ["ports: ['10.0.0.5:80:80']", { addresses: ["10.0.0.5"] }],
  ])("%s is kept for a node with %j and refused for another", (keys, has) => {
    expect(convert(keys, has).said).toBe("")
    expect(convert(keys)).toEqual({ said: expect.stringContaining("no node that can run the service has") })
  })

  it.each([
    ["network_mode: 'service:db'", "connect by service name"],
    ["cpuset: 0-7", "has 8 CPUs"],
    ["security_opt: ['seccomp=other.json']", "open /shop/other.json"],
    ["scale: 2, ports: ['127.0.0.1:80:80']", "need 2 nodes, and there is 1"],
    ["storage_opt: { size: 1G }", "no storage options"],
    ["volumes: [{ type: bind, source: /a, target: /a, bind: { recursive: readonly } }]", "volumes.bind.recursive"],
  ])("the restriction %s is refused", (keys, reason) => {
    expect(convert(keys)).toEqual({ said: expect.stringContaining(reason) })
  })

  it.each([
    ["ports: ['127.0.0.1:80:80']", "ports: ['0.0.0.0:80:80']"],
    ["network_mode: none", "network_mode: host"],
    ["ipc: none", "ipc: host"],
    ["cgroup: private", "cgroup: host"],
    ["security_opt: [apparmor=strict]", "security_opt: [apparmor=unconfined]"],
    ["security_opt: ['no-new-privileges:true']", "security_opt: ['no-new-privileges:false']"],
    ["tmpfs: ['/tmp:noexec']", "tmpfs: ['/tmp:exec']"],
    ["cpu_quota: 5000", "cpu_shares: 5"],
    ["blkio_config: { device_read_bps: [{ path: /dev/sda, rate: 1mb }] }", "blkio_config: { weight: 10 }"],
  ])("a cluster that ignores the labels refuses %s, and deploys %s", (restricting, permitting) => {
    expect(convert(restricting, { features: [] })).toEqual({ said: expect.stringContaining("without its restriction") })
    expect(convert(permitting, { features: [] }).web).toBeDefined()
  })

  it("Docker's swarm gets security options in its own fields from Docker 25 on", () => {
    const stack = stackIn(
      "services: { web: { image: x, security_opt: [no-new-privileges, seccomp=profile.json, 'label:type:a_t'] } }",
    )
    const on = (engineVersion: string) => {
      const nodes = hostTarget({ nodeName: "one" }).managers.map((node) => ({ ...node, engineVersion }))
      const target = { managers: nodes, nodesFor: () => nodes, deployed: () => undefined }
      return convertStack(stack, { namespace: "shop", readFile, target })
    }
    expect(Result.getOrThrow(on("25.0.0")).services[0]?.TaskTemplate.ContainerSpec?.Privileges).toEqual({
      NoNewPrivileges: true,
      Seccomp: { Mode: "custom", Profile: btoa('{"a":1}') },
      SELinuxContext: { Type: "a_t" },
    })
    expect(Result.isFailure(on("24.0.9"))).toBe(true)
  })

  it("a mount keeps its mode, and leaves out the mounts below its source", () => {
    const { web } = convert(
      "volumes: [{ type: tmpfs, target: /t, tmpfs: { mode: 0o700 } }, { type: bind, source: /a, target: /a, bind: { recursive: disabled } }]",
    )
    expect(web?.TaskTemplate.ContainerSpec?.Mounts).toMatchObject([
      { TmpfsOptions: { Mode: 0o700 } },
      { BindOptions: { NonRecursive: true } },
    ])
  })

  it("a service with a build but no image is refused, with advice on what to write", () => {
    const { said } = convert("build: .", {}, "")
    expect(said).toContain(`nodes do not build images. Use 'drydock deploy', or add "image: REGISTRY/web"`)
    expect(said).not.toContain("Ignoring")
  })

  it("carry a seccomp profile's text", () => {
    expect(convert("security_opt: ['seccomp=profile.json']").keys).toEqual({ SecurityOpt: ['seccomp={"a":1}'] })
  })

  it("add no label for values that ask for nothing, so that older nodes can run the service", () => {
    const { web, said } = convert("privileged: false, restart: always, post_start: [], ports: ['0.0.0.0:80:80']")
    expect(needsOf(web?.TaskTemplate)).toEqual([])
    expect(said).toBe("")
  })
})
