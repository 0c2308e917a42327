import { readFileSync } from "node:fs"
import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { statusInDeploy } from "../../client/deploy/support.ts"
import type { Node } from "../../compose/document.ts"
import { ignoredText, loadProject, stackOf } from "../../compose/index.ts"
import { parse } from "../../compose/parse.ts"
import { silentKeys } from "../../compose/properties.ts"
import { fieldsOf, itemsOf } from "../../compose/spec/nodes.ts"
import { supportMarkdown, supportTable } from "../../compose/support.ts"
import { complaint, load, web } from "./helper.ts"

describe("the table of keys", () => {
  it("in docs/reference/compose.md is the one that the schemas make (npm run build && node tools/compose-table.mjs)", () => {
    const text = readFileSync(new URL("../../docs/reference/compose.md", import.meta.url), "utf8")
    expect(text.split(/<!-- table(?: ends)? -->\n/)[1]).toBe(supportMarkdown(statusInDeploy))
  })

  it("calls a key supported in a project's stack only if the comparison with docker compose sets it", () => {
    const path = "test/live/compose-keys/compose.yaml"
    const { root } = Result.getOrThrow(parse({ path, text: readFileSync(path, "utf8") }))
    const has = (node: Node, [name, ...rest]: ReadonlyArray<string>): boolean => {
      if (name === undefined) return true
      const fields = [...fieldsOf(node)].filter(([key]) => name === "*" || key === name).map(([, field]) => field.node)
      return (name === "[]" ? itemsOf(node) : fields).some((inner) => has(inner, rest))
    }
    const supported = supportTable().flatMap(({ key, spec }) => (spec === "supported" ? [key] : []))
    expect(supported).toContain("services.*.ports.[].host_ip")
    expect(supported.filter((key) => !has(root, key.split(".")))).toEqual([])
  })

  const keysOfServices = supportTable().filter(({ key }) => /^services\.\*\.[a-z_]+$/.test(key))
  const name = (key: string): string => key.slice("services.*.".length)

  it.each(keysOfServices.filter(({ stack }) => stack.startsWith("refused")).map(({ key }) => name(key)))(
    "tells the truth of %s: docker stack refuses it",
    (key) => {
      expect(complaint(web(`${key}: {}`))).toMatch(/is not allowed|forbidden/)
    },
  )

  it.each(keysOfServices.filter(({ stack }) => stack.includes("with a warning")).map(({ key }) => name(key)))(
    "tells the truth of %s: a deploy finds it among the ignored keys",
    (key) => {
      const values: Readonly<Record<string, string>> = {
        build: ".",
        privileged: "true",
        shm_size: "64m",
        depends_on: "[web]",
        oom_score_adj: "1",
      }
      const list = /devices|links|security_opt|expose/.test(key)
      const { ignored, documents } = load(web(`${key}: ${values[key] ?? (list ? "['a:b']" : "x")}`))
      expect(
        ignoredText(ignored) +
          silentKeys(documents)
            .map((found) => found.key)
            .join(),
      ).toContain(key)
    },
  )

  const tryProject = (line: string) =>
    loadProject({
      files: [{ path: "c.yaml", text: `services:\n  web:\n    image: x\n    ${line}\n` }],
      paths: ["/w/c.yaml"],
      directory: "/w",
      env: {},
      readFile: () => Result.fail("no"),
      profiles: [],
    })

  it.each(["pull_policy: always", "cpu_count: 5", "cpu_rt_period: 5", "ports: [{target: 80, app_protocol: http}]"])(
    "matches what a stack does with the Compose Specification's %s: it reports the key as ignored",
    (line) => {
      const loaded = Result.getOrThrow(tryProject(line))
      const key = /app_protocol/.exec(line)?.[0] ?? line.split(":")[0] ?? ""
      expect(ignoredText(stackOf(loaded).ignored)).toContain(key)
    },
  )
})
