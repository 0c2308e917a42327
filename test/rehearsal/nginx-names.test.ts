import { expect, it } from "vitest"
import { statementsOf } from "../../rehearsal/finding.ts"
import { diagnose } from "../../rehearsal/rehearse.ts"
import { optionsOf, small } from "./opened.ts"

const byVariable = "set $$api api; proxy_pass http://$$api:8000;"

it.each([
  ["dnsrr", "resolver 127.0.0.11;\nproxy_pass http://api:8000;", /old address of api, if/],
  ["dnsrr", `resolver 127.0.0.11; ${byVariable}`, /old address of api for up to 10 minutes, if/],
  ["dnsrr", `resolver 127.0.0.11 valid=5s; ${byVariable}`, /old address of api for up to 5s, if/],
  ["vip", `resolver 127.0.0.11; ${byVariable}`, /^$/],
])("with %s and %j, a rehearsal says how long nginx keeps an address", async (endpoint_mode, content, said) => {
  const app = { image: "nginx:1.27", configs: ["site"] }
  const stack = {
    services: { app, api: { image: "shop/api", deploy: { endpoint_mode } } },
    configs: { site: { content } },
  }

  const { findings } = await diagnose(optionsOf(JSON.stringify(stack), { ...small, as: "drydock" }))

  const [statement] = statementsOf(findings.filter(({ id }) => id === "resolves-once"))
  expect(statement?.text ?? "").toMatch(said)
})
