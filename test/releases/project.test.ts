import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { pathKey } from "../../core/model/data/project-files.ts"
import { readMark } from "../../nodes/daemon/copier/marks.ts"
import { keptHistory } from "./kept-file.ts"
import { StoredManagers, unpacked } from "./stored-cluster.ts"

async function managersOf(release: string, day: string): Promise<StoredManagers> {
  const folder = await unpacked(release, "cluster")
  const managers = new StoredManagers([join(folder, "manager1"), join(folder, "manager2")], Date.parse(day))
  onTestFinished(() => managers.close())
  return managers
}

it.each([
  { release: "0.5.0", day: "2026-12-29", Home: "manager2", more: [] },
  { release: "0.6.0", day: "2026-12-30", Home: "manager1", more: ["themes-3c3e2c_b6f8d0a2", "app.1_scratch-ad8614"] },
  { release: "0.7.0", day: "2027-01-01", Home: "manager1", more: ["themes-3c3e2c_1a824c94", "app.1_scratch-ad8614"] },
  { release: "0.8.0", day: "2027-01-02", Home: "manager1", more: ["themes-3c3e2c_fbae60b7", "app.1_scratch-ad8614"] },
  { release: "0.9.0", day: "2027-01-02", Home: "manager2", more: ["themes-3c3e2c_80136b0e", "app.1_scratch-ad8614"] },
  { release: "0.10.0", day: "2027-01-03", Home: "manager3", more: ["themes-3c3e2c_8cccdf1a", "app.1_scratch-ad8614"] },
  { release: "0.11.0", day: "2027-01-05", Home: "manager1", more: ["themes-3c3e2c_ceb8c732", "app.1_scratch-ad8614"] },
  { release: "0.12.0", day: "2027-01-05", Home: "manager1", more: ["themes-3c3e2c_c8b43735", "app.1_scratch-ad8614"] },
  { release: "0.13.0", day: "2027-01-05", Home: "manager1", more: ["themes-3c3e2c_b8459a96", "app.1_scratch-ad8614"] },
  { release: "0.14.0", day: "2027-01-09", Home: "manager1", more: ["themes-3c3e2c_5201a657", "app.1_scratch-ad8614"] },
  { release: "0.15.0", day: "2027-01-10", Home: "manager1", more: ["themes-3c3e2c_1b3c5c97", "app.1_scratch-ad8614"] },
])(
  "a project of $release keeps the names and homes of its volumes, and can be rolled back",
  async ({ release, day, Home, more }) => {
    const managers = await managersOf(release, day)
    for (const name of [pathKey("./data"), pathKey("./uploads"), ...more])
      expect(managers.ask({ op: "volume.homes", name: `notes_${name}` })).toMatchObject({
        Volumes: [{ Policy: "follow", Home, Services: ["notes_app"] }],
      })
    expect(managers.ask({ op: "stack.rollback", name: "notes" })).toMatchObject({ Release: 3, Restores: 1 })
  },
)

it.each([
  ["0.6.0", "2026-12-30"],
  ["0.7.0", "2027-01-01"],
  ["0.8.0", "2027-01-02"],
  ["0.9.0", "2027-01-02"],
  ["0.10.0", "2027-01-03"],
  ["0.11.0", "2027-01-05"],
  ["0.12.0", "2027-01-05"],
  ["0.13.0", "2027-01-05"],
  ["0.14.0", "2027-01-09"],
  ["0.15.0", "2027-01-10"],
])("the releases of %s keep their outcomes, commits and users", async (release, day) => {
  const managers = await managersOf(release, day)
  for (const name of ["shop", "notes"]) {
    const shown = keptHistory(release, name)
    expect(managers.ask({ op: "stack.history", name })).toMatchObject(shown)
  }
})

it.each([
  ["0.5.0", { id: "1ifuf8a2xzas2b5effu91vfmy" }],
  ["0.6.0", { id: "6gdr4bpb5df4w3y6l1il6zco0", revision: 2 }],
  ["0.7.0", { id: "6rirwh33f3isyxbfthotp4kb1", revision: 2 }],
  ["0.8.0", { id: "aws2joetc6h6cjztn4f6xze8z", revision: 2 }],
  ["0.10.0", { id: "cmoxs025ty9jv50hvambf5neo", revision: 2 }],
  ["0.11.0", { id: "d75uoiwwj3522gk5hfy2qzbl4", revision: 2 }],
])("the marks that %s wrote in a move still show which copy is the newer one", async (release, newer) => {
  const folder = await unpacked(release, "marks")
  const older = { id: newer.id, generation: 1, left: expect.anything() }
  expect(readMark(join(folder, "node1/rows/_data"))).toMatchObject(older)
  expect(readMark(join(folder, "node2/rows/_data"))).toEqual({ ...newer, generation: 2 })
})
