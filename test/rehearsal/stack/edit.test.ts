import * as fc from "fast-check"
import { describe, expect, it } from "vitest"
import { parse, stringify } from "yaml"
import { editStack, type StackEdit } from "../../../rehearsal/stack/edit.ts"
import { locatorOf } from "../../../rehearsal/stack/locate.ts"

const edited = (text: string, ...edits: ReadonlyArray<StackEdit>): string => editStack(text, edits).text
const replicas = (value: number): StackEdit => ({ path: ["services", "web", "deploy", "replicas"], value })
const constraint = (value: string): StackEdit => ({
  path: ["services", "web", "deploy", "placement", "constraints"],
  value: [value],
})

describe("an edit of a stack file", () => {
  it("adds keys where they belong, and leaves comments and layout alone", () => {
    const text = `# the shop
services:
    web:
        image: nginx   # pinned later
        deploy:
            # one is enough for now
            labels: {a: b}  # why not

    db: {image: postgres}
`
    expect(edited(text, replicas(2))).toBe(text.replace("# why not\n", "# why not\n            replicas: 2\n"))
  })

  it("makes the maps that are missing", () => {
    expect(edited("services:\n  web:\n    image: nginx\n", constraint("node.role == worker"))).toBe(`services:
  web:
    image: nginx
    deploy:
      placement:
        constraints:
          - node.role == worker
`)
  })

  it.each([
    [
      "a value",
      "services: {web: {image: a, deploy: {replicas: 1}}}\n",
      "services: {web: {image: a, deploy: {replicas: 2}}}\n",
    ],
    [
      "nothing",
      "services:\n  web:\n    deploy: # soon\n    image: a\n",
      "services:\n  web:\n    deploy: # soon\n      replicas: 2\n    image: a\n",
    ],
  ])("replaces %s", (_, text, result) => {
    expect(edited(text, replicas(2))).toBe(result)
  })

  it.each([
    ["block", "services:\n  web:\n    deploy:\n      placement:\n        constraints:\n        - a == b # one\n"],
    ["flow", "services:\n  web:\n    deploy: {placement: {constraints: [a == b]}}\n"],
  ])("adds to a %s list", (_, text) => {
    const { constraints } = parse(edited(text, constraint("c == d"))).services.web.deploy.placement
    expect(constraints).toEqual(["a == b", "c == d"])
  })

  it.each([",", " # why", ", # why"])("adds to flow collections whose last item is followed by '%s'", (end) => {
    const text = `services:
  web:
    deploy: {
      placement: { constraints: [
        a == b${end}
      ] }${end}
    }
`
    expect(edited(text, constraint("c == d"), replicas(2))).toBe(
      text.replace("a == b", "a == b, c == d").replace("] }", "] }, replicas: 2"),
    )
  })

  const sharing =
    "x-deploy: &deploy\n  replicas: 1\nservices:\n  web:\n    deploy: *deploy\n  db:\n    deploy: *deploy\n"

  it("changes an anchor if all that share it get the same edit", () => {
    const db = { path: ["services", "db", "deploy", "replicas"], value: 2 }
    expect(edited(sharing, replicas(2), db)).toBe(sharing.replace("1", "2"))
  })

  it("overrides an anchor for one service if others share it", () => {
    expect(edited(sharing, replicas(2))).toBe(sharing.replace("*deploy", "{ <<: *deploy, replicas: 2 }"))
  })

  it.each([
    ["others inherit from the service", "services:\n  web: &web\n    image: a\n  db:\n    <<: *web\n"],
    ["a variable has the value", "services:\n  web:\n    deploy:\n      replicas: $COUNT\n"],
  ])("is refused where %s", (_, text) => {
    expect(editStack(text, [replicas(2)])).toEqual({ text, refused: [replicas(2)] })
  })

  it("keeps a byte order mark and the line ends of Windows", () => {
    const text = "services:\n  web:\n    image: a # pinned\n  db:\n    image: b\n"
    const saved = (plain: string): string => `\ufeff${plain.replaceAll("\n", "\r\n")}`
    expect(edited(saved(text), replicas(2), constraint("a == b"))).toBe(
      saved(edited(text, replicas(2), constraint("a == b"))),
    )
  })

  it("hides nothing that is merged from elsewhere", () => {
    const text = "x-two: &two\n  deploy: {replicas: 2}\nservices:\n  web:\n    image: nginx\n    <<: *two\n  db: *two\n"
    expect(parse(edited(text, constraint("a == b")), { merge: true }).services).toEqual({
      web: { image: "nginx", deploy: { replicas: 2, placement: { constraints: ["a == b"] } } },
      db: { deploy: { replicas: 2 } },
    })
    const inner = text.replace("<<: *two", "deploy: {<<: {replicas: 2}}")
    expect(edited(inner, replicas(3))).toContain("deploy: {<<: {replicas: 2}, replicas: 3}")
  })

  it("changes nothing but what it names, in any file", () => {
    // What comes from a variable is left as it is.
    const word = fc.string({ minLength: 1 }).filter((text) => !text.includes("$"))
    const scalar = fc.oneof(fc.integer(), fc.boolean(), word)
    const key = fc.constantFrom("image", "deploy", "labels", "replicas", "update_config", "x")
    const value = fc.letrec<{ readonly tree: unknown }>((tie) => ({
      tree: fc.oneof(scalar, fc.array(scalar, { maxLength: 3 }), fc.dictionary(key, tie("tree"), { maxKeys: 4 })),
    })).tree
    const file = fc.record({ services: fc.record({ web: fc.dictionary(key, value, { maxKeys: 4 }), db: value }) })
    const layout = fc.record({ indent: fc.constantFrom(2, 4), indentSeq: fc.boolean(), flow: fc.boolean() })
    fc.assert(
      fc.property(file, layout, fc.constantFrom("start-first", 2), (content, { indent, indentSeq, flow }, set) => {
        const text = stringify(content, { indent, indentSeq, lineWidth: 0, collectionStyle: flow ? "flow" : "any" })
        const path = ["services", "web", "deploy", "update_config"]
        const web = { ...content.services.web }
        const deploy = isObject(web.deploy) ? { ...web.deploy } : {}
        const expected = {
          services: { ...content.services, web: { ...web, deploy: { ...deploy, update_config: set } } },
        }
        expect(parse(edited(text, { path, value: set }))).toEqual(expected)
      }),
    )
  })
})

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === "object" && value !== null && !Array.isArray(value)

it("a position is that of the key, or of the nearest one that is there", () => {
  const text = "services:\n  web:\n    image: nginx\n"
  const positionOf = (path: ReadonlyArray<string>) => locatorOf([{ path: "a.yml", text }])(path).position
  expect(positionOf(["services", "web", "image"])).toEqual({ line: 3, column: 5 })
  expect(positionOf(["services", "web", "deploy", "replicas"])).toEqual({ line: 2, column: 3 })
})
