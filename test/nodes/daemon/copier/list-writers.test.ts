import { expect, it } from "vitest"
import { listWriters } from "../../../../nodes/daemon/copier/list-writers.ts"

const Destination = "/var/lib/postgresql/data"
const database = (Id: string, mount: object) => ({
  Id,
  Image: "postgres:16",
  Mounts: [{ Destination, RW: true, ...mount }],
})

it("a listing does not depend on the engine's answers about databases that write elsewhere", async () => {
  const related = [
    database("own", { Source: "/srv/db" }),
    database("linked", { Source: "/link" }),
    database("above", { Source: "/" }),
    database("below", { Source: "/srv/db/sub" }),
  ]
  const broken = [database("wedged", { Source: "/srv/db2" }), database("remote", { Name: "far", Driver: "plugin" })]
  async function find(path: string): Promise<unknown> {
    if (path === "/containers/json") return [...related, ...broken]
    if (path.startsWith("/images/")) return undefined
    const found = related.find(({ Id }) => path === `/containers/${Id}/json`) ?? expect.unreachable(path)
    const State = { Running: true, StartedAt: "", FinishedAt: "" }
    return { ...found, Name: found.Id, Config: {}, HostConfig: {}, State }
  }

  const listing = await listWriters({ find, realPath: async (path) => path.replace("/link", "/srv/db") }, "own")
  expect(listing?.others.map(({ id }) => id)).toEqual(["linked", "above", "below"])
})
