import { expect, it } from "vitest"
import { requestOf } from "../../client/connection/request.ts"
import { Shell } from "../../web/shell/shell.ts"
import { PageCluster } from "../../web/simulation/page-cluster.ts"

const options = { seed: "shell", managers: 1, workers: 0, start: 1_767_225_600_000 }

it("runs containers as docker does, and leaves a command in one on ctrl-C", async () => {
  const cluster = new PageCluster({ options, entries: [] })
  const shell = new Shell(cluster)
  let text = ""
  const enter = (line: string) => {
    text = ""
    return shell.enter(line, 80, (more) => {
      text += more
      if (text.includes("ready")) shell.interrupt()
    })
  }
  const limits = "--memory 64m --restart on-failure:3"
  expect(await enter(`docker run -d --name web -p 127.0.0.1:8080-8081:80-81/udp ${limits} nginx`)).toBe(0)
  expect(await enter("docker container inspect web")).toBe(0)
  expect(JSON.parse(text)[0].HostConfig).toMatchObject({
    PortBindings: {
      "80/udp": [{ HostIp: "127.0.0.1", HostPort: "8080" }],
      "81/udp": [{ HostIp: "127.0.0.1", HostPort: "8081" }],
    },
    Memory: 64 * 2 ** 20,
    RestartPolicy: { Name: "on-failure", MaximumRetryCount: 3 },
  })
  expect(await enter("docker run -p web nginx")).toBe(125)
  expect(text).toContain("invalid containerPort: web")
  expect(await enter(`docker exec web sh -c "echo ready; sleep 1000"`)).toBe(130)
  await (await cluster.handler(""))?.(requestOf("POST", "/drydock/time", { Paused: true }))
})

async function withShell(
  act: (enter: (line: string, typed?: string) => Promise<{ code: number; text: string }>) => Promise<void>,
) {
  const cluster = new PageCluster({ options: { ...options, workers: 1 }, entries: [] })
  let keys = ""
  const shell = new Shell(cluster, {
    onReading(isOn) {
      const typed = keys
      if (!isOn || typed === "") return
      keys = ""
      queueMicrotask(() => shell.type(typed))
    },
  })
  try {
    await act(async (line, typed = "") => {
      let text = ""
      keys = typed
      const code = await shell.enter(line, 80, (more) => {
        text += more
      })
      return { code, text }
    })
  } finally {
    await (await cluster.handler(""))?.(requestOf("POST", "/drydock/time", { Paused: true }))
  }
}

it("passes input to a task on another node, and returns its exit code", () =>
  withShell(async (enter) => {
    await enter("docker service create -d --name far --constraint node.role==worker busybox sleep 1d")
    await enter("until docker service ls | grep 1/1; do sleep 0.1; done")
    expect(await enter("echo hi | drydock exec -i far sh -c 'cat; exit 3'")).toEqual({ code: 3, text: "hi\r\n" })
  }))

it("passes typed lines to a container, with and without a terminal", () =>
  withShell(async (enter) => {
    for (const line of ["docker run -qit busybox", "docker run --name again -i busybox", "docker start -i again"])
      expect(await enter(line, "echo $((6*7)); exit 4\n")).toEqual({ code: 4, text: expect.stringContaining("42") })
  }))

it("takes the answer to a question at the end of its line", () =>
  withShell(async (enter) => {
    await enter("docker volume create unused")
    expect((await enter("docker volume prune -a", "y\n")).text).toContain("unused")
  }))

it("passes input to an exec in a container, which fails when its host crashes", () =>
  withShell(async (enter) => {
    const docker = "docker -H worker1"
    await enter(`${docker} run -d --name box busybox sleep 1d`)
    expect(await enter(`${docker} exec -it box sh`, "exit 5\n")).toMatchObject({ code: 5 })
    const crash = "{ read started; drydock machine crash worker1; cat; }"
    const { text } = await enter(`echo 'echo started; sleep 1d' | ${docker} exec -i box sh | ${crash}`)
    expect(text).toContain("worker1 is down")
  }))
