import { expect, it } from "vitest"
import { profilesOf } from "../../../rehearsal/stack/profile.ts"
import { readStack } from "../../../sim/cluster/stack.ts"

it.each([
  [{ command: "psql -h db -f /schema.sql" }, "job"],
  [{ command: ["sh", "-c", "sleep 120 && psql -h db -f /schema.sql"] }, "job"],
  [{ command: ["sh", "-c", "while true; do psql -h db -f /schema.sql && break; done"] }, "job"],
  [{ entrypoint: ["sh", "/scripts/run.sh"] }, "job"],
  [{ command: ["sh", "-c", "while true; do pg_dump -h db; sleep 1d; done"] }, "replicated"],
  [{ entrypoint: ["sh", "/scripts/run.sh"], volumes: ["/srv/rows:/var/lib/postgresql/data"] }, "replicated"],
  [{ entrypoint: ["sh", "/scripts/run.sh"], ports: ["5432"] }, "replicated"],
])("a database's image with on-failure and %j has the mode %s", (keys, mode) => {
  const schema = { image: "postgres:17", deploy: { restart_policy: { condition: "on-failure" } }, ...keys }
  const { specs } = readStack({ text: JSON.stringify({ services: { schema } }) }, "shop")
  expect(profilesOf({ specs, calls: new Map() })[0]?.mode).toBe(mode)
})
