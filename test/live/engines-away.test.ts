import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { type Fleet, startFleet } from "../../testbed/fleet.ts"
import { rejoinWithoutData } from "../../testbed/lost-data.ts"
import type { NodeProcess } from "../../testbed/node-process.ts"
import { request } from "../../testbed/request.ts"
import { nodesOf, type TaskView, tasksOf } from "../../testbed/views.ts"
import { eventually, hang_ms } from "../support/eventually.ts"

const port = 8080
const replicas = 4

describe.skipIf(missingDockerd() !== undefined)(
  "hosts whose engines are upgraded below them, with live-restore",
  () => {
    let fleet: Fleet

    beforeAll(async () => {
      fleet = await startFleet({ managers: 1, workers: 2, setups: "upgraded-engine" })
    })

    afterAll(() => fleet?.end())

    const manager = (): NodeProcess => fleet.cluster.nodes[0] ?? expect.unreachable("there is no manager")

    /** Once all replicas run, and every node is ready. */
    const settled = (): Promise<ReadonlyArray<TaskView>> =>
      eventually("all replicas run", async () => {
        const tasks = tasksOf(await manager().get("/tasks")).filter(({ DesiredState }) => DesiredState === "running")
        expect(tasks.map(({ Status }) => Status.State)).toEqual(Array(replicas).fill("running"))
        for (const { Status, Spec } of nodesOf(await manager().get("/nodes")))
          if (Spec.Role === "worker" && Status.State !== "down") expect(Status.State).toBe("ready")
        return tasks
      })

    it("lose no request and keep their tasks", async () => {
      const body = {
        Name: "web",
        TaskTemplate: {
          ContainerSpec: { Image: "nginx:alpine", StopGracePeriod: 0 },
          Placement: { Constraints: ["node.role == worker"] },
          RestartPolicy: { Delay: 0 },
        },
        Mode: { Replicated: { Replicas: replicas } },
        EndpointSpec: { Ports: [{ Protocol: "tcp", TargetPort: 80, PublishedPort: port }] },
      }
      expect((await manager().call("POST", "/services/create", { body, timeout_ms: hang_ms })).status).toBe(201)
      const before = await settled()
      const page = () => request(fleet.outside, `${manager().address}:${port}`, 10)
      await eventually("it answers", async () => expect(await page()).toMatch(/^[0-9a-f]{12}/))
      const workers = fleet.engines.slice(1)
      const pids = workers.map(({ pid }) => pid)
      while (workers.some(({ pid }, index) => pid === undefined || pid === pids[index]))
        expect(await page()).toMatch(/^[0-9a-f]{12}/)
      expect((await settled()).map(({ ID }) => ID).sort()).toEqual(before.map(({ ID }) => ID).sort())
    })

    it("stop the containers of their former node after they rejoin without their data", async () => {
      const worker = fleet.cluster.nodes[1] ?? expect.unreachable("there is no worker")
      const engine = fleet.engines[1] ?? expect.unreachable("there is no engine")
      await rejoinWithoutData(worker, manager())
      await eventually("its engine runs what the managers want there, and nothing else", async () => {
        const tasks = await settled()
        const here = nodesOf(await manager().get("/nodes")).filter(
          ({ Description, Status }) => Description.Hostname === worker.name && Status.State === "ready",
        )
        expect(here).toHaveLength(1)
        const wanted = tasks.flatMap(({ ID, NodeID }) => (NodeID === here[0]?.ID ? [ID] : []))
        const shown = await engine.docker("ps", "--format", '{{.Label "com.docker.swarm.task.id"}}')
        expect(
          shown
            .split("\n")
            .filter((id) => id !== "")
            .sort(),
        ).toEqual(wanted.sort())
      })
    })
  },
)
