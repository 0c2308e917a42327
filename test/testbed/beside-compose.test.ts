import { readFileSync } from "node:fs"
import { describe, expect, it } from "vitest"
import { localText } from "../../testbed/beside-compose/checkout.ts"
import { compare, deliberateDifferences, deliberateReason } from "../../testbed/beside-compose/judge.ts"
import { parseFacts } from "../../testbed/beside-compose/probe.ts"
import {
  hasMount,
  type MountKind,
  mountKinds,
  type Project,
  sampleProjects,
} from "../../testbed/beside-compose/project.ts"
import type { Step } from "../../testbed/beside-compose/steps.ts"

describe("the generator of compose projects", () => {
  it("gives a project the same content in a longer run, so that it can be replayed", () => {
    expect(sampleProjects(7, 50).slice(0, 5)).toEqual(sampleProjects(7, 5))
  })

  it("has every kind of mount, replicas, and shared and nested paths among 100 projects", () => {
    const all = sampleProjects(1, 100).map(({ services }) => services)
    const kinds = all.flat().flatMap(({ mounts }) => mounts.map(({ kind }) => kind))
    expect(new Set(kinds)).toEqual(new Set(Object.keys(mountKinds)))
    expect(all.flat().some(({ replicas }) => replicas > 1)).toBe(true)
    for (const kind of ["folder", "innerFolder"] as const)
      expect(all.some((pair) => hasMount(pair.slice(0, 1), "folder") && hasMount(pair.slice(1), kind))).toBe(true)
  })
})

it("the generator has shared volumes, builds and each kind of proxy among 30 projects", () => {
  const all = sampleProjects(1, 30)
  expect(new Set(all.map(({ proxy }) => proxy))).toEqual(
    new Set([undefined, "socket", "loopback port", "published port"]),
  )
  expect([all.some(({ isBuilt }) => isBuilt), all.some(({ sharesVolume }) => sharesVolume)]).toEqual([true, true])
})

describe("the judge of compose and the cluster", () => {
  const [sample = expect.unreachable()] = sampleProjects(1, 1)

  /** Undefined: the replica does not run. */
  function observed(facts: string[] | undefined) {
    const output = [...(facts ?? []), "runs", ""].join("\0").replaceAll("|", "\t")
    return new Map(facts && [["app.1", parseFacts(output) ?? []]])
  }

  const faults = (step: Step, compose?: string[], cluster?: string[], project: Partial<Project> = {}) =>
    compare(step, observed(compose), observed(cluster))
      .filter((difference) => !deliberateReason(difference, { ...sample, ...project }))
      .map(({ verb }) => verb)

  it("finds lost data, a failed write, a changed variable and a missing replica", () => {
    const facts = ["keeps|/data/app.1|row", "writes|/site/notes", "has|ODD|{{1}}"]
    expect(faults("crash", facts, ["has|ODD|1"])).toEqual(["keeps", "writes", "has"])
    expect(faults("crash", facts, undefined)).toEqual(["runs"])
  })

  it("demands nothing that compose does not do", () => {
    expect(faults("crash", [], ["writes|/missing/app.1"])).toEqual([])
    expect(faults("crash", undefined, undefined)).toEqual([])
    expect(faults("crash", undefined, [])).toEqual([])
  })

  it("finds a script that never ran, or ran more often than under compose", () => {
    const found = [0, 1, 2, 3].map((runs) => faults("drain", ["counts|runs|2"], [`counts|runs|${runs}`]).length)
    expect(found).toEqual([1, 0, 0, 1])
  })

  it("demands local data only if the user has asked to upload it", () => {
    const facts = [`reads|/local/rows|${localText}`]
    expect(faults("first deploy", facts, [], { uploadsLocalData: false })).toEqual([])
    expect(faults("first deploy", facts, [], { uploadsLocalData: true })).toEqual(["reads"])
  })

  it("lets a service with an absolute folder wait during a drain, but lose nothing", () => {
    const using = (kind: MountKind): Partial<Project> => ({
      services: sample.services.map((service) => ({ ...service, mounts: [{ kind, use: "written" }] })),
    })
    expect(faults("drain", [], undefined, using("absoluteFolder"))).toEqual([])
    expect(faults("drain", [], undefined, using("named"))).toEqual(["runs"])
    expect(faults("end of the drain", [], undefined, using("absoluteFolder"))).toEqual(["runs"])
    expect(faults("end of the drain", ["keeps|host/app.1|row"], [], using("absoluteFolder"))).toEqual(["keeps"])
  })

  it("excuses a missing write only if it met another replica's first write, and was set aside", () => {
    const line = { verb: "keeps", subject: "/site/notes", value: "written by app.1 after crash" }
    const reason = (isSetAside: boolean, ...instead: string[]) =>
      deliberateReason({ ...line, step: "drain", replica: "app.1", instead, isSetAside }, sample)
    expect(reason(true, "written by app.2 after crash")).toBeDefined()
    expect(reason(false, "written by app.2 after crash")).toBeUndefined()
    expect(reason(true, "written by app.2 after first deploy", "written by app.2 after crash")).toBeUndefined()
    expect(reason(true)).toBeUndefined()
  })

  it("allows exactly the deliberate differences that the manual lists", () => {
    const sections = readFileSync("docs/reference/project-reference.md", "utf8").split(/^## /m)
    const section = sections.find((text) => text.startsWith("Deliberate differences")) ?? ""
    const listed = [...section.matchAll(/^- (?:\*\*(.*?)\.\*\*)?/gm)].map(([, title]) => title)
    expect(listed).toEqual(Object.keys(deliberateDifferences))
  })

  it("does not accept the output of a probe that was cut short", () => {
    expect(parseFacts("writes\t/data\t\0")).toBeUndefined()
  })
})
