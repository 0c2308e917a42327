import { readdirSync, readFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { afterAll, describe, expect, it } from "vitest"
import { drydockVersion } from "../../core/version.ts"
import { runProgram, succeeded } from "../support/processes.ts"
import { EmptyProject } from "./project.ts"
import { lacksTestbed, released, root } from "./testbed.ts"

describe("a release", () => {
  const project = new EmptyProject()
  afterAll(() => project.remove())
  const out = join(project.home, "again")
  const release = (args: string) => {
    const script = `umask 077; TZ=Asia/Tokyo node tools/release/main.mjs --fast --package ${released(".tgz")} --out ${out} ${args}`
    return runProgram("sh", ["-c", script], { cwd: root })
  }

  it("has a checksum for each part", async () => {
    const checked = await project.run(`cd ${dirname(released("SHA256SUMS"))}; sha256sum --check SHA256SUMS`)
    expect(checked.match(/: OK$/gm)).toHaveLength(4)
    expect(checked).toContain(`drydock-${drydockVersion}-linux-${process.arch}.tar.gz`)
  })

  // That two builds give the same package is shown by the installation from a git URL.
  it("has the same bytes when it is made later, elsewhere and with another umask", async () => {
    succeeded(await release("package page archive deb"))
    expect(readFileSync(join(out, "SHA256SUMS"), "utf8")).toBe(readFileSync(released("SHA256SUMS"), "utf8"))
  })

  it("records the version of the Node that it bundles", async () => {
    const archive = released(`-linux-${process.arch}.tar.gz`)
    await project.run(`mkdir bundled; tar -xf ${archive} -C bundled --strip-components=2 --wildcards '*/lib/node*'`)
    expect(await project.run("cat bundled/node.VERSION")).toBe(await project.run("bundled/node --version"))
  })

  it("has the page with relative addresses, for any folder of a web server, and with its licences", async () => {
    const html = await project.run(`tar -xf ${released("-page.tar.gz")} --strip-components=1; cat index.html`)
    const files = [...html.matchAll(/(?:src|href)="([^":#]+)"/g)].map(([, file]) => file)
    expect(files).toContainEqual(expect.stringMatching(/^\.\/.*\.js$/))
    await project.run(`ls ${files.join(" ")}; grep ^preact LICENSES.txt; grep ^fflate LICENSES.txt`)
  })

  it("refuses a Node for a processor that it does not know", async () => {
    const { status, stderr } = await release("archive --node packaging/drydock.sh")
    expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringContaining("for x64 or arm64") })
  })

  describe.skipIf(lacksTestbed())("with other tools", () => {
    it("has a manual page that man shows without a warning", async () => {
      const archive = released(`-linux-${process.arch}.tar.gz`)
      const page = await project.try(
        `tar -xOf ${archive} --wildcards '*/drydock.1' | MANWIDTH=120 man --warnings --local-file -`,
      )
      expect(page).toEqual({
        status: 0,
        stderr: "",
        stdout: expect.stringMatching(/drydock rehearse .*--junit string/s),
      })
    })

    it("refuses a Node that would not start on other hosts", async () => {
      const { status, stderr } = await release("archive --node /opt/node24/bin/node")
      expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringContaining("which hosts may lack") })
    })

    it("has workflows that actionlint accepts", async () => {
      const example = readFileSync(join(root, "examples/ci/github.yml"), "utf8")
      expect(example).toContain(`ref: v${drydockVersion}`)
      // It checks the inputs of an action in the same repository.
      project.write(".github/workflows/rehearse.yml", example.replace("./.drydock", "./"))
      const workflows = readdirSync(join(root, ".github/workflows")).map((name) => `.github/workflows/${name}`)
      for (const file of ["action.yml", ...workflows]) project.write(file, readFileSync(join(root, file)))
      expect(await project.run("git init --quiet --initial-branch=main; /opt/actionlint/bin/actionlint")).toBe("")
    })
  })
})
