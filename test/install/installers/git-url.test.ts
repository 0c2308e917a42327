import { execFileSync } from "node:child_process"
import { readdirSync } from "node:fs"
import { join } from "node:path"
import { expect, it } from "vitest"
import { newProject, sqliteMirror, useIt, warning } from "../first-use.ts"
import { released, root } from "../testbed.ts"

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
