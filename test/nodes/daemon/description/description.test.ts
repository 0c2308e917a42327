import { createServer } from "node:http"
import { join } from "node:path"
import * as Result from "effect/Result"
import { expect, it, onTestFinished } from "vitest"
import { defaultClusterSpec } from "../../../../core/model/cluster.ts"
import { until } from "../../../support/eventually.ts"
import { LiveWorld } from "../live-world.ts"

it("the swarm learns of an engine's new labels, plugins and resources while the node runs", async () => {
  let info: object = { Name: "x", Architecture: "x86_64", OSType: "linux", NCPU: 2, MemTotal: 1e9, ServerVersion: "28" }
  let plugins: ReadonlyArray<object> = []
  const engine = createServer((request, response) => {
    response.setHeader("Content-Type", "application/json")
    if (request.url?.endsWith("/info")) response.end(JSON.stringify(info))
    else if (request.url?.endsWith("/plugins")) response.end(JSON.stringify(plugins))
    else if (request.url?.includes("/events")) response.writeHead(200).flushHeaders()
    else response.end("[]")
  })
  const world = new LiveWorld(1, (_, folder) => ({
    engine: { type: "docker", socketPath: join(folder, "engine.sock") },
  }))
  const [machine] = world.machines
  if (machine === undefined) throw new Error("no machine")
  await new Promise<void>((resolve) => engine.listen(join(machine.folder, "../engine.sock"), resolve))
  onTestFinished(async () => {
    await machine.crash()
    await world.end()
    engine.closeAllConnections()
    engine.close()
  })
  await world.start()
  const { node } = machine.daemon
  const at = { listenAddr: `${machine.address}:2377`, advertiseAddr: machine.address }
  const more = { dataPathPort: 0, subnetSize: 0, forceNewCluster: false, defaultAddrPool: [] }
  const answered = new Promise<string>((resolve, reject) =>
    node.init({ ...at, ...more, spec: defaultClusterSpec, availability: "active" }, (answer) =>
      Result.isSuccess(answer) ? resolve(answer.success) : reject(new Error(answer.failure.message)),
    ),
  )
  const id = await answered
  const described = () => node.manager?.store.get("nodes", id)?.Description
  await until(() => described()?.Resources.NanoCPUs === 2e9)
  const GenericResources = [{ DiscreteResourceSpec: { Kind: "SSD", Value: 3 } }]
  const plugin = (Name: string, type: string, Enabled = true) => ({
    Name,
    Enabled,
    Config: { Interface: { Types: [type] } },
  })
  plugins = [
    plugin("loki:latest", "docker.logdriver/1.0"),
    plugin("nfs", "docker.volumedriver/1.0"),
    plugin("rclone:latest", "docker.volumedriver/1.0"),
    plugin("weave:2", "docker.networkdriver/1.0"),
    plugin("off:latest", "docker.volumedriver/1.0", false),
    plugin("foreign:latest", "other.volumedriver/1.0"),
  ]
  info = { ...info, NCPU: 4, Labels: ["rack=b4"], Plugins: { Volume: ["local", "nfs"] }, GenericResources }
  await until(() => described()?.Resources.NanoCPUs === 4e9)
  expect(described()).toMatchObject({
    Resources: { GenericResources },
    Engine: {
      Labels: { rack: "b4" },
      Plugins: [
        { Type: "Log", Name: "loki:latest" },
        { Type: "Network", Name: "weave:2" },
        { Type: "Volume", Name: "local" },
        { Type: "Volume", Name: "nfs" },
        { Type: "Volume", Name: "rclone:latest" },
      ],
    },
  })
})
