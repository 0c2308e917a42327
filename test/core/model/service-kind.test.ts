// docs/reference/project-reference.md, "Kinds of services".

import { expect, it } from "vitest"
import { oneOffSpec } from "../../../client/compose/one-off.ts"
import { kindOf, type ServiceKind } from "../../../core/model/service-kind.ts"
import { asProject } from "../../nodes/manager/stacks/wanted.ts"

const image = "app:1"
const completes = (required: boolean) => ({ condition: "service_completed_successfully", required })
const check = { image, deploy: { labels: { "drydock.check": "true" } } }

const { Services: services } = asProject(
  {
    web: { image, depends_on: { migrate: completes(true), warm: completes(false), both: completes(false) } },
    worker: { image, depends_on: { both: completes(true) } },
    migrate: { image },
    warm: { image },
    both: { image },
    batch: { image, deploy: { mode: "replicated-job" } },
    smoke: check,
    watch: { ...check, healthcheck: { test: "true" } },
  },
  { jobs: { dump: { image, triggers: { manual: true } } } },
)
const specOf = (key: string) => services.find(({ Name }) => Name === `shop_${key}`) ?? expect.fail(`no ${key}`)

it.each<readonly [string, ServiceKind]>([
  ["web", "service"],
  ["migrate", "migration"],
  ["warm", "optional-migration"],
  ["both", "migration"],
  ["batch", "swarm-job"],
  ["smoke", "script-check"],
  ["watch", "watching-check"],
  ["dump", "triggered-job"],
])("%s is of the kind %s", (key, kind) => expect(kindOf(specOf(key), services)).toBe(kind))

it.each(["web", "migrate", "smoke", "dump"])("the copy of %s for compose run is a one-off", (key) => {
  const container = { entrypoint: undefined, command: [], environment: new Map(), labels: {}, user: "", workdir: "" }
  const options = { ...container, name: "", tty: false, interactive: false, detach: true }
  expect(kindOf(oneOffSpec(specOf(key), options, undefined), services)).toBe("one-off")
})
