import { execFileSync } from "node:child_process"
import { once } from "node:events"
import { existsSync, readdirSync, readFileSync } from "node:fs"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { basename, join } from "node:path"
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest"
import { bundledDependencies } from "../manifests.ts"
import { EmptyProject, outcomeOf, succeeded } from "./project.ts"
import { lacksTestbed, released, report, root, testbed } from "./testbed.ts"

const program = `
  import { Cluster } from "drydock/sim"
  import { Raft } from "drydock/raft"
  import { SqliteLogStorage } from "drydock/raft/sqlite"
  import "drydock/raft/codec"
  import "drydock/raft/testing"
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 1 })
  cluster.converge()
  const raft = new Raft({ id: 1, voters: [1], random: Math.random, now: 0, restored: new SqliteLogStorage("log.db").load() })
  console.log(typeof cluster.leader(), raft.status().role)`

/** What a new user does first. `runner` stands before commands. */
async function useIt(project: EmptyProject, runner = ""): Promise<void> {
  const drydock = `${runner} drydock`
  expect(await project.run(`${drydock} --version`)).toMatch(/^Drydock version \d\S+\n$/)
  expect(await project.run(`${drydock} stack config -c stack.yml`)).toContain("image: nginx:1.27")
  const { status, stdout, stderr } = await project.try(`${drydock} rehearse --managers 1 --workers 1 stack.yml`)
  expect(stderr.replace(/^\d+ of \d+ done\n/gm, "")).toBe("")
  expect({ status, stdout }).toEqual({ status: 1, stdout: expect.stringMatching(report) })
  project.write("program.mjs", program)
  expect(await project.run(`${runner} node program.mjs`)).toBe("string follower\n")
  expect(succeeded(await project.withDaemon(`${drydock} swarm init; ${drydock} node ls`, drydock))).toContain("Leader")
}

function newProject(...path: ReadonlyArray<string>): EmptyProject {
  const project = new EmptyProject(...path)
  onTestFinished(() => project.remove())
  return project
}

/** Yarn numbers its messages: these tell of its progress, and YN0092 of its own loader for all ES modules. */
const warning = /^(?!.*YN00(00|13|85|92)).*(warn|deprecated|ignored|YN0)/im

describe("the package in an empty project", () => {
  const project = new EmptyProject()
  const installed = join(project.folder, "node_modules/drydock")
  beforeAll(async () => expect(await project.run(`npm install ${released(".tgz")}`)).not.toMatch(warning))
  afterAll(() => project.remove())

  it("brings no other package along, and works", async () => {
    expect(await project.run("ls node_modules")).toBe("drydock\n")
    await useIt(project)
  })

  it("has every file that its modules look for", () => {
    const folder = join(installed, "dist/bundle")
    const text = readdirSync(folder).map((name) => readFileSync(join(folder, name), "utf8"))
    const places = [...text.join("\n").matchAll(/new URL\("([^"]+)", new URL\("([^"]+)", import\.meta\.url\)\.href\)/g)]
    const files = places.map(([, file = "", module = ""]) => join(folder, module, "..", file))
    expect(files.map((file) => basename(file))).toContain("open-sockets.js")
    expect(files.filter((file) => !existsSync(file))).toEqual([])
  })

  it("has the licences of what is in it", () => {
    const licences = readFileSync(join(installed, "dist/LICENSES.txt"), "utf8")
    expect(licences).toMatch(/^yaml 2\.[\d.]+ \(ISC\)$/m)
    expect(licences).toMatch(/^effect 4\.[\d.]+ \(MIT\)$/m)
  })

  it("lists each of the repository's dependencies in its SBOM", () => {
    const { components } = JSON.parse(readFileSync(join(installed, "dist/sbom.cdx.json"), "utf8"))
    const listed = components.map((one: Record<string, string>) => `${one.name}@${one.version}`)
    const declared = Object.entries(bundledDependencies()).map((pair) => pair.join("@").replace(/^.*npm:/, ""))
    expect(declared.filter((one) => !listed.includes(one))).toEqual([])
  })

  it("has types that need no package but Node's", async () => {
    const wrong =
      "// @ts-expect-error\nconst replicas: string | undefined = cluster.service('web').Spec.Mode.Replicated?.Replicas"
    project.write("program.mts", `${program}\n${wrong}`)
    const options = [
      "--noEmit",
      "--strict",
      "--module",
      "nodenext",
      "--types",
      "node",
      "--typeRoots",
      join(root, "node_modules/@types"),
    ]
    const tsc = join(root, "node_modules/.bin/tsc")
    expect(succeeded(await outcomeOf(tsc, [...options, "program.mts"], { cwd: project.folder }))).toBe("")
  })
})

it("is installed for a user, and into the docker command", async () => {
  const project = newProject()
  expect(await project.run(`npm install --global --prefix ~/.local ${released(".tgz")}`)).not.toMatch(warning)
  const help = await project.run("drydock install-plugins; ~/.docker/cli-plugins/docker-rehearse rehearse --help")
  expect(help).toContain("Usage:  docker rehearse")
})

it
  .skipIf(lacksTestbed())
  .each([
    ["pnpm", `${testbed}/pnpm/bin`, "pnpm add", ""],
    ["yarn 1", `${testbed}/yarn1/bin`, "yarn add --non-interactive", ""],
    ["yarn 4, which has no node_modules", `${testbed}/yarn4/bin`, "yarn add", "yarn"],
    ...[22, 24, 26].map((version) => [`Node ${version}`, `/opt/node${version}/bin`, "npm install", ""]),
  ])("is installed without a warning, and works, with %s", async (_, path, install, runner) => {
  const project = newProject(path)
  expect(await project.run(`cp ${released(".tgz")} drydock.tgz; ${install} ./drydock.tgz`)).not.toMatch(warning)
  await useIt(project, runner)
})

// Newer versions have their own.
it.runIf(process.version.startsWith("v20."))(
  "says before it is ready that SQLite is missing, with a remedy that works",
  async () => {
    const project = newProject()
    // As on a platform that it carries none for.
    await project.run(`npm install ${released(".tgz")}; rm -r node_modules/drydock/dist/raft/storage/sqlite/prebuilt`)
    // With this many nodes, it needs the script of its threads.
    expect((await project.try("drydock rehearse --managers 1 --workers 12 stack.yml")).stdout).toMatch(report)
    expect(await project.withDaemon("drydock swarm init")).toMatchObject({
      status: 1,
      stderr: expect.stringContaining("SQLite"),
    })
    expect(await project.run("cat daemon.log")).toMatch(
      /not a manager.*install the package better-sqlite3@12.*\bready\b/s,
    )
    const { version } = JSON.parse(readFileSync(join(root, "node_modules/better-sqlite3/package.json"), "utf8"))
    await project.run(`npm install better-sqlite3@${version}`, await sqliteMirror())
    expect(succeeded(await project.withDaemon("drydock swarm init"))).toContain("is now a manager")
  },
)

it("is built when it is installed from a git URL, into the same files as the release", async ({ skip }) => {
  const project = newProject()
  const url = `git+file://${project.clone()}`
  // npm asks for consent to the script that builds it.
  project.write("package.json", JSON.stringify({ name: "empty", allowScripts: { [url]: true } }))
  const printed = await project.run(`npm install ${url}`, await sqliteMirror())
  // It says the first of every git URL, and the second of the mirror.
  expect(printed.replace(/^npm warn (skipping integrity check|Unknown env config).*/gm, "")).not.toMatch(warning)
  await useIt(project)
  // The clone has only what is committed.
  const changes = execFileSync("git", ["status", "--porcelain"], { cwd: root, encoding: "utf8" })
  skip(changes !== "", `it installs, but uncommitted changes prevent the comparison:\n${changes}`)
  await project.run(`tar -xzf ${released(".tgz")}`)
  await project.run("diff --recursive --brief --exclude=web package/dist node_modules/drydock/dist")
  // The page's build does not always give the same bytes, and then the hashes in its file names differ.
  const pageFiles = (folder: string) =>
    readdirSync(join(project.folder, folder, "dist/web"), { recursive: true, encoding: "utf8" })
      .map((name) => name.replace(/-[\w-]{8}\./, "."))
      .sort()
  expect(pageFiles("node_modules/drydock")).toEqual(pageFiles("package"))
})

it("says what works instead of a git URL with --global", async () => {
  const project = newProject()
  const { status, stderr } = await project.try(
    `npm install --global --prefix ~/.local git+file://${project.clone()}`,
    await sqliteMirror(),
  )
  expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringContaining("npm pack --silent git+URL") })
})

/** Serves the checkout's native module, so that better-sqlite3 compiles nothing and asks nobody else. Returns the variables that lead there. */
async function sqliteMirror(): Promise<Record<string, string>> {
  const options = { cwd: join(root, "node_modules/better-sqlite3"), maxBuffer: 2 ** 26 }
  const archive = execFileSync("tar", ["-cz", "build/Release/better_sqlite3.node"], options)
  const server = createServer((_, response) => response.end(archive))
  await once(server.listen(0, "127.0.0.1"), "listening")
  onTestFinished(() => void server.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return { npm_config_better_sqlite3_binary_host: url, NODEJS_ORG_MIRROR: url }
}
