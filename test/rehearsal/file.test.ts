import { readFileSync } from "node:fs"
import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { renderErrors } from "../../compose/index.ts"
import { readSettings } from "../../rehearsal/file/read.ts"

const errorsOf = (text: string): string => {
  const read = readSettings(text, "r.yml")
  return Result.isFailure(read) ? renderErrors(read.failure) : "no error"
}

describe("a rehearsal's file", () => {
  it("is parsed into its cluster, images, load and tests", () => {
    const text = `
stack: shop.yml
cluster: { managers: 1, workers: 1, nodes: { worker1: { cpus: 2, memory: 4G, labels: { ssd: true } } } }
images: { shop/web: { startup: 3s } }
load: { web: { rate: 100/s, latency: 30ms, capacity: 60/s } }
tests:
  a node dies:
    - crash: node of web.1
    - wait: 1m30s
    - expect: { web: 2/2, web errors: < 1%, during: 10s }
`
    expect(Result.getOrThrow(readSettings(text, "r.yml"))).toEqual({
      stack: "shop.yml",
      nodes: [
        { name: "manager1", role: "manager" },
        { name: "worker1", role: "worker", NanoCPUs: 2e9, MemoryBytes: 4 * 2 ** 30, nodeLabels: { ssd: "true" } },
      ],
      images: [{ repository: "shop/web", startup_ms: 3_000 }],
      loads: new Map([["web", { rate: 100, latency_ms: 30, capacity: 60 }]]),
      tests: [
        {
          title: "a node dies",
          steps: [
            { kind: "step", step: { crash: "node of web.1" }, position: { line: 8, column: 7 } },
            { kind: "step", step: { wait: 90_000 }, position: { line: 9, column: 7 } },
            {
              kind: "expect",
              expectations: [
                { service: "web", figure: "replicas", comparison: "=", value: 2, text: "web: 2/2" },
                { service: "web", figure: "errors", comparison: "<", value: 0.01, text: "web errors: < 1%" },
              ],
              during: 10_000,
              position: { line: 10, column: 7 },
            },
          ],
        },
      ],
      references: [
        { kind: "node", name: "worker1", position: { line: 3, column: 46 } },
        { kind: "image", name: "shop/web", position: { line: 4, column: 11 } },
        { kind: "service", name: "web", position: { line: 5, column: 9 } },
      ],
    })
  })

  it("can be embedded in a stack file under x-rehearsal, which is optional", () => {
    const stack = "services: { web: { image: nginx } }\n"
    expect(Result.getOrThrow(readSettings(stack, "s.yml"))).toBeUndefined()
    const plan = Result.getOrThrow(readSettings(`${stack}x-rehearsal: { tests: { calm: [{ wait: 5s }] } }\n`, "s.yml"))
    expect(plan?.tests.map(({ title }) => title)).toEqual(["calm"])
  })

  it.each([
    ["a misspelt key", "tests: { a: [{ crahs: leader }] }", "r.yml:1:16: unknown key crahs", "did you mean crash?"],
    ["two things in one step", "tests: { a: [{ crash: a, drain: b }] }", "r.yml:1:14: must NOT have more than 1"],
    ["a time without a unit", "tests: { a: [{ wait: 5 }] }", "r.yml:1:16: not a duration", "write 5s"],
    [
      "a time in quotes",
      'tests: { a: [{ expect: { web: 1/1, within: "30" } }] }',
      "r.yml:1:36: not a duration",
      "write 30s",
    ],
    [
      "a time for nothing",
      "tests: { a: [{ expect: { within: 30s } }] }",
      "r.yml:1:26: expect needs at least one expectation",
    ],
    ["a rate without a unit", "load: { web: 100 }", "r.yml:1:9: not a rate", "write 100/s"],
    ["a rate that is none", "load: { web: many }", "r.yml:1:9: not a rate"],
    ["a share that is none", "tests: { a: [{ expect: { web errors: few } }] }", "r.yml:1:26: not a percentage: few"],
    ["a count that is none", "tests: { a: [{ expect: { web: some } }] }", "r.yml:1:26: not a number of replicas: some"],
    ["no YAML", "tests: { a: [", "r.yml:1:14: "],
  ])("is refused with its place: %s", (_, text, ...said) => {
    for (const words of said) expect(errorsOf(text)).toContain(words)
  })

  it("is as the documentation shows it", () => {
    const page =
      readFileSync("docs/guides/rehearsal.md", "utf8") + readFileSync("docs/reference/rehearsal-reference.md", "utf8")
    // The first is a stack, which test/docs/guides.test.ts rehearses.
    const shown = [...page.matchAll(/```yaml\n([\s\S]*?)```/g)].slice(1).map(([, text = ""]) => text)
    expect(shown.length).toBeGreaterThan(0)
    for (const text of shown) expect(errorsOf(text)).toBe("no error")
  })
})
