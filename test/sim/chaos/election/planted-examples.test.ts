import { readFileSync } from "node:fs"
import { createRequire } from "node:module"
import fc from "fast-check"
import { transform } from "sucrase"
import { describe, expect, it } from "vitest"
import { assertElection, ChaosError, type ElectionSpec } from "../../../../sim/chaos/index.ts"

const promises = {
  vote: { timeout_ms: 300, checks: ["term", "recovery", "failover"] },
  lease: { timeout_ms: 3_000, checks: ["term", "overlap", "recovery", "failover"], transport: "stream" },
} as const

/** An example, with one piece of its source replaced. */
function loadExample(name: keyof typeof promises, right = "", wrong = ""): ElectionSpec {
  const source = readFileSync(`examples/testing/${name}.${name === "vote" ? "js" : "ts"}`, "utf8")
  expect(source).toContain(right)
  const { code } = transform(source.replace(right, wrong), { transforms: ["typescript", "imports"] })
  const exported = new Function("exports", `${code}; return exports`)({})
  return { ...promises[name], start: exported[name], store: exported.store }
}

describe("the example elections", () => {
  it.each(["vote", "lease"] as const)("pass when the %s is correct", async (name) => {
    const checks = [...promises[name].checks, "fencing" as const]
    const { runs, elections } = await assertElection(fc, { ...loadExample(name), checks }, { numRuns: 100 })
    expect(elections).toBeGreaterThan(2 * runs)
  })

  it.each([
    ["vote", "saves only the term", '"ballot", ballot', '"ballot", { term }', "term"],
    ["vote", "does not wait for the disk", "await disk.set", "disk.set", "term"],
    ["vote", "counts a voter twice", " && !voters.includes(from)", "", "term"],
    ["vote", "takes half for a majority", "voters.length >", "voters.length >=", "term"],
    ["vote", "counts votes of older terms", "(term < ballot.term)", '(term < ballot.term && type !== "grant")', "term"],
    ["vote", "leaves out the candidate's own", "voters = [id]", "", "failover"],
    ["lease", "uses the wall clock", "=> performance.now()", "=> Date.now()", "overlap"],
    ["lease", "counts from the reply", "askedAt + 0.8", "now() + 0.8", "overlap"],
    ["lease", "has no margin for drift", "0.8 * lease_ms", "lease_ms", "overlap"],
    ["lease", "never expires in the store", "performance.now() < expiresAt", "holder", "failover"],
    ["lease", "reuses its fencing token", "token++", "token = 1", "term"],
  ] as const)("fail when the %s %s, and the printed line repeats it", async (name, _, right, wrong, check) => {
    const election = loadExample(name, right, wrong)
    const error = await assertElection(fc, election, { numRuns: 2_000 }).catch((thrown) => thrown)
    expect(error).toBeInstanceOf(ChaosError)
    const lines: Array<string> = error.message.split("\n")
    expect(lines[0]).toMatch(new RegExp(`^${check}: `))
    const repeat = new Function("assertElection", "fc", "election", lines.at(-1)?.replace("await", "return") ?? "")
    await expect(repeat(assertElection, fc, election)).rejects.toThrow(lines[0])
    await expect(repeat(assertElection, fc, loadExample(name))).resolves.toMatchObject({ runs: 1 })
  })
})

describe("late replies", () => {
  const faults = ["default", "late-replies"] as const

  it.each([1, 2, 3, 4, 5])("expose a count of stale votes with seed %i", async (seed) => {
    const election = loadExample("vote", "(term < ballot.term)", '(term < ballot.term && type !== "grant")')
    await expect(assertElection(fc, { ...election, faults }, { seed })).rejects.toThrow(/^term: /)
  })

  it.each(["datagram", "stream"] as const)("take effect, and do not harm a correct vote by %s", async (transport) => {
    const { summary } = await assertElection(fc, { ...loadExample("vote"), faults, transport })
    expect(summary).not.toContain("Not tested")
  })
})

describe("the example with SQLite", () => {
  function search(seed: number, right = "", wrong = "") {
    const source = readFileSync("examples/testing/sqlite-raft.js", "utf8").replace(
      "import.meta.url",
      JSON.stringify(import.meta.url),
    )
    expect(source).toContain(right)
    const { code } = transform(source.replace(right, wrong), { transforms: ["imports"] })
    const { startRaft } = new Function("exports", "require", `${code}; return exports`)(
      {},
      createRequire(import.meta.url),
    )
    return assertElection(
      fc,
      { ...promises.vote, start: (node) => startRaft(node, { flushes: false }) },
      { seed, numRuns: 1_000 },
    )
  }

  describe.each([1, 2, 3, 4, 5])("with seed %i", { timeout: 600_000 }, (seed) => {
    it("passes without a warning", async () => {
      expect((await search(seed)).summary).toMatch(/^Passed .* elections\.$/)
    })

    it.each([
      ["saves no vote", "run(term, votedFor)", "run(term, null)"],
      ["loads nothing", "storage.load()", "{ term: 0, votedFor: null }"],
      ["takes half for a majority", "voters.size >", "voters.size >="],
    ])("fails if it %s", async (_, right, wrong) => {
      await expect(search(seed, right, wrong)).rejects.toThrow(/^term: /)
    })
  })
})
