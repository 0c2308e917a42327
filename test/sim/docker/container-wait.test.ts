import { expect, onTestFinished, test } from "vitest"
import { http } from "../../nodes/api/http.ts"
import { serveSimulation } from "../../support/served-simulation.ts"

test.each(["not-running", "next-exit"])(
  "a wait gives the exit code of a container that restarts at once (%s)",
  async (condition) => {
    const { hosts, close } = await serveSimulation("wait", 1_000)
    onTestFinished(close)
    const post = (path: string, body?: unknown) =>
      http(hosts.get("worker1")?.replace("tcp:", "http:") ?? "", "POST", path, { body })
    await post("/images/create?fromImage=busybox&tag=1.36")
    await post("/containers/create?name=job", {
      Image: "busybox:1.36",
      Cmd: ["sh", "-c", "sleep 20; exit 7"],
      HostConfig: { RestartPolicy: { Name: "always" } },
    })
    await post("/containers/job/start")

    for (let round = 0; round < 5; round++)
      expect((await post(`/containers/job/wait?condition=${condition}`)).text).toBe('{"StatusCode":7}\n')
  },
)
