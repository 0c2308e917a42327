import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { main } from "../../testbed/node-process.ts"
import { request } from "../../testbed/request.ts"
import { missingForSetups } from "../../testbed/setups/apply.ts"
import { firewalldVariables } from "../../testbed/setups/firewalld.ts"
import { runDrydock } from "../support/processes.ts"
import { managerCli, quick } from "./manager-cli.ts"

describe.skipIf((missingDockerd() ?? missingForSetups("firewalld")) !== undefined)("hosts with firewalld", () => {
  let fleet: Fleet
  const { swarm, create } = managerCli(() => fleet)
  const networks = { plain: [], secret: ["--opt", "encrypted"], inner: ["--internal"] }

  beforeAll(async () => {
    fleet = await startFleet({ managers: 1, workers: 1, setups: "firewalld" })
    const on = (role: string) => [...quick, "--constraint", `node.role==${role}`]
    await create("web", ...on("worker"), "--publish", "8080:80", "nginx:alpine")
    for (const [name, options] of Object.entries(networks)) {
      await swarm("network", "create", "--driver", "overlay", ...options, name)
      await create(`${name}-server`, ...on("worker"), "--network", name, "nginx:alpine")
      await create(`${name}-client`, ...on("manager"), "--network", name, "busybox", "sleep", "1d")
    }
  })

  afterAll(() => fleet?.end())

  const nodeAt = (index: number) => fleet.cluster.nodes[index] ?? expect.unreachable("there is no such node")

  /** On the worker, which has the task. */
  function onWorker(...command: ReadonlyArray<string>): Promise<string> {
    const { machine = expect.unreachable("the node has no host") } = nodeAt(1)
    const engine = fleet.engines[1] ?? expect.unreachable("there is no engine")
    return engine.inNamespace("env", ...firewalldVariables({ machine }), ...command)
  }

  const firewallCmd = (...args: ReadonlyArray<string>) => onWorker("firewall-cmd", ...args)
  const zone = () => firewallCmd("--get-zone-of-interface=dd-ingress")
  const visit = () => request(fleet.outside, `${nodeAt(0).address}:8080`, 3)
  const doctor = () =>
    runDrydock(["network", "doctor"], { env: { ...process.env, DOCKER_HOST: `unix://${nodeAt(0).socketPath}` } })

  it("a published port forwards to a task on another node, also after a reload", async () => {
    await eventually("the port answers", visit)
    await firewallCmd("--reload")
    await eventually("the bridge is in Docker's zone again", async () => expect(await zone()).toBe("docker"))
    await eventually("the port answers again", visit)
    expect(await firewallCmd("--permanent", "--zone=docker", "--list-interfaces")).not.toContain("dd-ingress")
    expect(await doctor()).toMatchObject({ status: 0 })
  })

  it("daemon --check names firewalld and the zone", async () => {
    const check = [process.execPath, main, "daemon", "--check", "--data-dir", join(fleet.cluster.folder, "check")]
    // Other checks fail.
    const output = await onWorker("sh", "-c", '"$@" 2>&1 || true', "sh", ...check, "--engine", "unix:///nowhere")
    expect(output).toContain("firewalld runs: the daemon keeps dd-ingress in the zone docker")
  })

  it.each(Object.keys(networks))("containers reach each other on the network %s", async (name) => {
    const engine = fleet.engines[0] ?? expect.unreachable("there is no engine")
    const id = await engine.docker("ps", "-q", "--filter", `label=com.docker.swarm.service.name=${name}-client`)
    await eventually("the server answers", () => engine.docker("exec", id, "request", `${name}-server`))
  })

  it("a zone that the administrator has chosen stays, and the doctor reports that it blocks the port", async () => {
    await firewallCmd("--permanent", "--zone=block", "--add-interface=dd-ingress")
    await firewallCmd("--permanent", "--zone=block", "--remove-forward")
    await firewallCmd("--reload")
    await expect(visit()).rejects.toThrow()
    expect(await doctor()).toMatchObject({
      status: 1,
      stderr: expect.stringContaining("do not reach the tasks on worker1"),
    })
    expect(await zone()).toBe("block")
  })
})
