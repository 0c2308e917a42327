import { spawnSync } from "node:child_process"
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { beforeAll, describe, expect, it, vi } from "vitest"
import { parse } from "yaml"
import { mustBeBuilt, runDrydock } from "../support/processes.ts"
import { drydock as drydockHere } from "./helper.ts"

let folder: string

beforeAll(() => {
  mustBeBuilt()
  // No registry is asked: nobody is at this proxy.
  vi.stubEnv("HTTPS_PROXY", "http://127.0.0.1:1")
  folder = mkdtempSync(join(tmpdir(), "drydock-rehearse-"))
  return () => {
    vi.unstubAllEnvs()
    rmSync(folder, { recursive: true })
  }
})

const drydock = (...args: ReadonlyArray<string>) => runDrydock(args, { cwd: folder })

/** On a slow host it says how far it is. */
const progress = expect.stringMatching(/^(\d+ of \d+ done\n)*$/)

const small = ["--offline", "--managers", "1", "--workers", "1"]

const stack = "services:\n  web:\n    image: nginx\n    ports: ['80:80']\n"

describe("drydock rehearse", () => {
  it("fails on problems, fixes them with --fix, and then passes", async () => {
    writeFileSync(join(folder, "shop.yml"), stack)
    const before = await drydock("rehearse", "--fix", "--junit", "report.xml", "--html", "report.html", "shop.yml")
    expect(before).toMatchObject({ status: 1, stderr: progress })
    expect(before.stdout).toContain("✗ hardening: no rollback of a bad release (web) [bad-release-stays]")
    expect(before.stdout).toContain("These changes fix 4 of 4 problems; they have been written:")
    expect(readFileSync(join(folder, "report.xml"), "utf8")).toContain("<failure>a bad release takes web down")
    expect(readFileSync(join(folder, "report.html"), "utf8")).toContain("<td>web is updated</td>")
    expect(parse(readFileSync(join(folder, "shop.yml"), "utf8")).services.web.deploy.replicas).toBe(2)
    expect(await drydock("rehearse", "shop.yml")).toMatchObject({ status: 0, stderr: progress })
  })

  it("takes the project of its folder if no file is named, but none from another folder", async () => {
    const project = join(folder, "unnamed")
    mkdirSync(join(project, "below"), { recursive: true })
    for (const name of ["compose.yaml", "compose.override.yaml", "other.yml"]) writeFileSync(join(project, name), stack)
    const rehearseIn = (cwd: string) => runDrydock(["rehearse", "--offline", "--as", "compose"], { cwd })

    expect((await rehearseIn(project)).stdout).toMatch(/^compose.yaml, compose.override.yaml: /)
    expect((await rehearseIn(join(project, "below"))).stderr).toContain("needs a stack file")
    writeFileSync(join(project, ".env"), "COMPOSE_FILE=other.yml\n")
    expect((await rehearseIn(project)).stdout).toMatch(/^other.yml: /)
  })

  it("calls a volume by its key in the file, except in JSON", async () => {
    const text = "name: notes\nservices: { db: { image: redis, volumes: ['data:/data'] } }\nvolumes: { data: {} }\n"
    writeFileSync(join(folder, "notes.yml"), text)
    const argv = ["rehearse", "--offline", "--as", "deploy", "--workers", "0", "notes.yml"]
    expect((await drydock(...argv)).stdout).toContain("waiting for volume data on")
    expect((await drydock(...argv, "--json")).stdout).toContain("waiting for volume stack_data on")
  })

  it("finds the same on a cluster that is large enough to run in threads", async () => {
    writeFileSync(join(folder, "threads.yml"), stack)
    const idsOn = async (workers: string) =>
      JSON.parse(
        (await drydock("rehearse", "--offline", "--json", "--workers", workers, "threads.yml")).stdout,
      ).findings.map(({ id }: { readonly id: string }) => id)
    expect(await idsOn("10")).toEqual(await idsOn("3"))
  })

  it.each([
    ["UTF-16 and CRLF", (text: string) => Buffer.from(`\ufeff${text.replaceAll("\n", "\r\n")}`, "utf16le")],
    ["UTF-16, big-endian", (text: string) => Buffer.from(`\ufeff${text}`, "utf16le").swap16()],
    ["a byte order mark", (text: string) => Buffer.from(`\ufeff${text}`)],
    ["CR", (text: string) => Buffer.from(text.replaceAll("\n", "\r"))],
  ])("writes its changes into a file with %s as that was saved", async (_, saved) => {
    const file = join(mkdtempSync(join(folder, "fix-")), "stack.yml")
    const before = "services:\n  app: # Küche\n    image: a/b\n"
    writeFileSync(file, saved(before))
    await drydock("rehearse", "--offline", "--managers", "1", "--workers", "0", "--fix", file)
    expect(readFileSync(file)).toEqual(
      saved(`${before}    deploy:\n      update_config:\n        failure_action: rollback\n`),
    )
  })

  it("runs the tests of a file, and shows what happened in one that failed", async () => {
    writeFileSync(join(folder, "web.yml"), stack)
    const tests =
      "calm: [{ wait: 10s }, { expect: { web errors: 0% } }]\n  lost: [{ crash: node of web.1 }, { expect: { web: 1/1, within: 1s } }]"
    const impossible = "impossible: [{ crash: node of web.9 }]"
    writeFileSync(join(folder, "tests.yml"), `stack: web.yml\ntests:\n  ${tests}\n  ${impossible}\n`)
    const { status, stdout } = await drydock(
      "rehearse",
      "--html",
      "t.html",
      "--sarif",
      "t.sarif",
      "--junit",
      "t.xml",
      "tests.yml",
    )
    for (const report of ["t.html", "t.sarif", "t.xml"])
      expect(readFileSync(join(folder, report), "utf8")).toContain("within 1 s, but was 0/1")
    expect(status).toBe(1)
    expect(stdout).toMatch(
      /^The file was rehearsed as a Docker Swarm stack, .* pass --as drydock\n✓ calm\n✗ lost\n {4}tests\.yml:4:36: expected web: 1\/1 within 1 s\n {4} +but was 0\/1/,
    )
    expect(stdout).toContain("but was impossible: task web.9 is not running")
    expect((await drydock("rehearse", "--only", "lost", "--record", "lost.jsonl", "tests.yml")).status).toBe(0)
    expect((await drydock("watch", "--replay", "lost.jsonl", "--once")).stdout).toContain("stack_web")
  })

  it.each([["tests", `${stack}x-rehearsal: { tests: { calm: [{ expect: { web: 1/1 } }] } }\n`]])(
    "warns that --fix writes nothing for %s",
    async (kind, text) => {
      const file = join(mkdtempSync(join(folder, "fix-")), "compose.yaml")
      writeFileSync(file, text)
      expect((await drydock("rehearse", "--offline", "--fix", file)).stderr).toMatch(
        new RegExp(`--fix writes nothing .*${kind}`),
      )
      expect(readFileSync(file, "utf8")).toBe(text)
    },
  )

  it("reads standard input with an override, in a checkout without secrets, and writes SARIF", async () => {
    const input =
      "services:\n  web: { image: 'shop/web:$TAG', env_file: .env, secrets: [key] }\nsecrets: { key: { file: ./key } }\n"
    writeFileSync(join(folder, "over.yml"), "services:\n  web:\n    deploy:\n      update_config: { delay: 1s }\n")
    const argv = ["rehearse", ...small, "--sarif", "out.sarif", "-f", "-", "-f", "over.yml"]
    const { stdout } = await runDrydock(argv, { cwd: folder, input, env: {} })
    expect(stdout).toContain("[bad-release-stays]")
    expect(stdout).toContain("you have environment file ./.env, secret file ./key and $TAG when you deploy")
    const { results } = JSON.parse(readFileSync(join(folder, "out.sarif"), "utf8")).runs[0]
    expect(results.find(({ level }: { level: string }) => level === "error")).toMatchObject({
      ruleId: "bad-release-stays",
      level: "error",
      locations: [{ physicalLocation: { artifactLocation: { uri: "over.yml" }, region: { startLine: 4 } } }],
    })
  })

  it("rehearses a snapshot of Docker's swarm with a service on the host's network, and locates every SARIF result", async () => {
    const TaskTemplate = { ContainerSpec: { Image: "nginx" }, Networks: [{ Target: "k3jf82" }] }
    const Description = { Hostname: "one", Resources: { NanoCPUs: 2e9, MemoryBytes: 2 ** 32 }, Engine: {} }
    // Docker lists the engine's own network, and services refer to one with another ID.
    const { stdout } = await drydockHere(["snapshot"], {
      "GET /nodes": { body: [{ ID: "n1", Spec: { Role: "manager", Availability: "active" }, Description }] },
      "GET /networks": { body: [{ Id: "9a7c", Name: "host", Scope: "local" }] },
      "GET /networks/k3jf82": { body: { Id: "k3jf82", Name: "host", Scope: "swarm" } },
      "GET /services": { body: [{ ID: "s1", Spec: { Name: "exporter", TaskTemplate, Mode: { Global: {} } } }] },
      "GET /secrets": { body: [] },
      "GET /configs": { body: [] },
      "GET /tasks": { body: [] },
    })
    expect(parse(stdout)).toMatchObject({
      networks: [],
      services: [{ TaskTemplate: { Networks: [{ Target: "host" }] } }],
    })
    writeFileSync(join(folder, "swarm.yml"), stdout)
    expect((await drydock("rehearse", "--offline", "--like", "swarm.yml", "--sarif", "like.sarif")).stdout).toContain(
      "scenarios on",
    )
    const { results } = JSON.parse(readFileSync(join(folder, "like.sarif"), "utf8")).runs[0]
    expect(results).not.toEqual([])
    for (const { locations } of results)
      expect(locations).toMatchObject([{ physicalLocation: { artifactLocation: { uri: "swarm.yml" } } }])
  })

  it("names the node for a label in JSON, and marks it as simulated", async () => {
    const text =
      "services:\n  db: { image: postgres:15, volumes: [data:/var/lib/postgresql/data] }\nvolumes: { data: {} }\n"
    writeFileSync(join(folder, "db.yml"), text)
    const { findings, mended } = JSON.parse((await drydock("rehearse", ...small, "--json", "db.yml")).stdout)
    const { node } = findings[0].proposal.nodeLabel
    expect(findings[0].outcomes[0].services[0].data.from).toBe(node)
    expect(mended.labels).toEqual([{ label: "db-data", service: "db", node, isSimulated: true }])
  })

  it("names files in SARIF from the root of the repository, whichever folder it runs in", async () => {
    const root = mkdtempSync(join(folder, "repository-"))
    const cwd = join(root, "deploy")
    mkdirSync(cwd)
    spawnSync("git", ["init"], { cwd: root })
    writeFileSync(join(cwd, "stack.yml"), "services:\n  old: { image: shop/old }\n")
    await runDrydock(["rehearse", ...small, "--sarif", "out.sarif", "stack.yml"], { cwd })
    expect(readFileSync(join(cwd, "out.sarif"), "utf8")).toContain('"deploy/stack.yml"')
  })

  it("fixes a project, accepts its findings, and rehearses its change from an older file or a report", async () => {
    const project = (version: number): string => `services:
  db: { image: "postgres:${version}", environment: { POSTGRES_PASSWORD: a }, volumes: ["data:/var/lib/postgresql/data"], container_name: db }
volumes: { data: {} }
x-rehearsal: { accept: [{ finding: unbounded-logs, service: "*", reason: set in daemon.json }] }
`
    writeFileSync(join(folder, "old.yml"), project(16))
    const first = await drydock("rehearse", "--offline", "--json", "--fix", "--fail-on", "loses-data", "old.yml")
    expect(first.status).toBe(0)
    expect(readFileSync(join(folder, "old.yml"), "utf8")).toContain("restart: unless-stopped")
    writeFileSync(join(folder, "old.json"), first.stdout)
    writeFileSync(join(folder, "new.yml"), project(17))
    for (const baseline of ["old.yml", "old.json"]) {
      const { status, stdout } = await drydock(
        "rehearse",
        "--offline",
        "--fail-on",
        "cannot-work",
        "--baseline",
        baseline,
        "new.yml",
      )
      expect(stdout).toMatch(/on one host.*\n\n✗ cannot work: the major version of db changes from 16 to 17/)
      expect(status).toBe(1)
    }
  })

  it("fails only on what is worse than at a git revision, or in a report", async () => {
    writeFileSync(join(folder, "gate.yml"), "services:\n  old: { image: shop/old }\n")
    const identity = ["-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"]
    for (const words of [["init"], ["add", "gate.yml"], ["commit", "-m", "first"]])
      expect(spawnSync("git", [...identity, ...words], { cwd: folder }).status).toBe(0)
    writeFileSync(join(folder, "gate.yml"), "services:\n  new: { image: shop/new }\n  old: { image: shop/old }\n")
    const { status, stdout } = await drydock("rehearse", ...small, "--json", "--baseline", "HEAD", "gate.yml")
    expect(status).toBe(1)
    expect(JSON.parse(stdout).findings.filter(({ level }: { level: string }) => level === "problem")).toMatchObject([
      { service: "new" },
      { service: "old", isKnown: true },
    ])
    writeFileSync(join(folder, "main.json"), stdout)
    expect(await drydock("rehearse", ...small, "--baseline", "main.json", "gate.yml")).toMatchObject({
      status: 0,
      stdout: expect.stringContaining("no new problems, 1 known"),
    })
  })

  it.each([
    [
      "a baseline that is none",
      ["rehearse", "--offline", "--baseline", "nix", "web.yml"],
      "neither a file nor a git revision",
    ],
    [
      "a baseline that is no report",
      ["rehearse", "--offline", "--baseline", "plain.yml", "web.yml"],
      "nor the output of --json",
    ],
    ["a live swarm offline", ["rehearse", "--offline", "--like", "nix", "web.yml"], "--offline cannot query"],
    ["a socket offline", ["rehearse", "--offline", "--like", "unix:///dev", "web.yml"], "with 'drydock snapshot'"],
    ["to fix standard input", ["rehearse", "--fix", "-"], "--fix cannot write to standard input"],
    ["to explain what no rule finds", ["rehearse", "--explain", "nix"], "update-hangs"],
    ["no file", ["rehearse", "--offline"], "needs a stack file"],
    ["a file that is not there", ["rehearse", "nix.yml"], "nix.yml: no such file or directory"],
    ["a stack with an error", ["rehearse", "bad.yml"], "bad.yml:3:5: "],
    ["a recording of nothing", ["rehearse", "--record", "x.jsonl", "web.yml"], "--record needs --only"],
    ["a test of a service that is not there", ["rehearse", "misspelt.yml"], "did you mean vote?"],
    ["a node that is not there", ["rehearse", "misspelt.yml"], "misspelt.yml:5:7: there is no node worker9"],
    ["a test that is not there", ["rehearse", "--only", "nix", "plain.yml"], "there is no test 'nix'"],
    ["a cluster without managers", ["rehearse", "--managers", "0", "web.yml"], "at least 1 manager"],
    ["one scenario that nobody records", ["rehearse", "--only", "nix", "web.yml"], "--only needs --record"],
  ])("refuses %s", async (_, argv, words) => {
    const steps = "    - update: { vot: { release: good } }\n    - crash: worker9\n"
    writeFileSync(join(folder, "misspelt.yml"), `stack: web.yml\ntests:\n  a:\n${steps}`)
    writeFileSync(join(folder, "plain.yml"), "stack: web.yml\ntests: { a: [{ wait: 1s }] }\n")
    writeFileSync(join(folder, "bad.yml"), "services:\n  web:\n    imagee: nginx\n")
    copyFileSync("examples/voting-app.yml", join(folder, "web.yml"))
    const { exitCode, stderr } = await drydockHere(
      argv.map((word) => (word.endsWith(".yml") ? join(folder, word) : word)),
    )
    expect(exitCode).not.toBe(0)
    expect(stderr).toContain(words)
  })
})
