import { existsSync, readdirSync, readFileSync } from "node:fs"
import { basename, join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { bundledDependencies } from "../manifests.ts"
import { runProgram, succeeded } from "../support/processes.ts"
import { newProject, program, sqliteMirror, useIt, warning } from "./first-use.ts"
import { EmptyProject } from "./project.ts"
import { released, report, root } from "./testbed.ts"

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
    expect(succeeded(await runProgram(tsc, [...options, "program.mts"], { cwd: project.folder }))).toBe("")
  })
})

it("is installed for a user, and into the docker command", async () => {
  const project = newProject()
  expect(await project.run(`npm install --global --prefix ~/.local ${released(".tgz")}`)).not.toMatch(warning)
  const help = await project.run("drydock install-plugins; ~/.docker/cli-plugins/docker-rehearse rehearse --help")
  expect(help).toContain("Usage:  docker rehearse")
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
