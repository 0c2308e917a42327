import { expect, test } from "vitest"
import { http } from "../../../../nodes/api/http.ts"
import { serveSimulation } from "../../../../support/served-simulation.ts"

test("an image that is pinned by tag and digest is found after a pull by its digest", async () => {
  const { hosts, close } = await serveSimulation("pinned")
  try {
    const api = hosts.get("worker1")?.replace("tcp:", "http:") ?? ""
    const digest = `sha256:${"ab".repeat(32)}`
    await http(api, "POST", `/images/create?fromImage=redis&tag=${digest}`)
    expect(await http(api, "POST", "/containers/create", { body: { Image: `redis:7@${digest}` } })).toMatchObject({
      status: 201,
    })
  } finally {
    await close()
  }
})
