import { execFileSync } from "node:child_process"
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { isBuiltin } from "node:module"
import { tmpdir } from "node:os"
import { basename, dirname, join } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"

const addon = "node_modules/better-sqlite3/build/Release/better_sqlite3.node"

/** The real ensure.mjs and build.mjs, with compilers that only record their calls. */
class Clone {
  readonly root = mkdtempSync(join(tmpdir(), "clone-"))

  constructor() {
    onTestFinished(() => rmSync(this.root, { recursive: true }))
    for (const script of ["tools/ensure.mjs", "tools/build.mjs", "tools/check-node.cjs"])
      cpSync(script, join(this.root, script))
    this.write("package-lock.json", '{ "packages": {} }')
    this.write("tsconfig.build.json", '{ "include": ["core"] }')
    this.write("core/model/task.ts")
    for (const script of ["compile-schemas", "runtimes"]) this.write(`tools/${script}.mjs`)
    this.compilesWith("true")
    const outputs = "dist/LICENSES.txt dist/cli/main.js dist/sim/index.d.ts dist/runtimes/index.bin"
    this.write("tools/bundle.mjs", inShell(`mkdir -p dist/cli dist/sim dist/runtimes; touch ${outputs}`))
    this.write("node_modules/better-sqlite3/package.json", "{}")
    this.write("bin/npm", `#!/bin/sh\nmkdir -p ${dirname(addon)}; echo "$CFLAGS" > ${addon}`)
  }

  write(path: string, text = ""): void {
    mkdirSync(dirname(join(this.root, path)), { recursive: true })
    writeFileSync(join(this.root, path), text, { mode: 0o755 })
  }

  read(path: string): string {
    return readFileSync(join(this.root, path), "utf8").trim()
  }

  compilesWith(command: string): void {
    this.write("node_modules/typescript/package.json", '{ "type": "module" }')
    this.write("node_modules/typescript/bin/tsc", inShell(`echo built >> builds; ${command}`))
  }

  ensure(part: string, ...nodeOptions: Array<string>): void {
    const env = { ...process.env, CFLAGS: "", PATH: `${this.root}/bin:${process.env.PATH}` }
    execFileSync(process.execPath, [...nodeOptions, "tools/ensure.mjs", part], { cwd: this.root, env, stdio: "pipe" })
  }

  get builds(): number {
    return this.read("builds").split("\n").length
  }
}

const inShell = (command: string): string =>
  `import { execSync } from "node:child_process"; execSync(${JSON.stringify(command)})`

describe("a clone's packages", () => {
  const here = { integrity: "1", optional: true, os: [process.platform], cpu: [process.arch] }
  const packages = {
    "node_modules/bundler": { integrity: "1", optionalDependencies: { glibc: "1", musl: "1", aix: "1" } },
    "node_modules/glibc": here,
    "node_modules/musl": here,
    "node_modules/aix": { ...here, os: ["aix"] },
  }

  function cloneWith(...names: Array<string>): Clone {
    const clone = new Clone()
    const installed = Object.entries(packages).filter(([path]) => names.includes(basename(path)))
    clone.write("package-lock.json", JSON.stringify({ packages }))
    clone.write("node_modules/.package-lock.json", JSON.stringify({ packages: Object.fromEntries(installed) }))
    for (const [path] of installed) clone.write(`${path}/package.json`)
    clone.write("calls")
    clone.write("bin/npm", "#!/bin/sh\necho $1 >>calls")
    return clone
  }

  function ensureOn(clone: Clone, version = process.versions.node): string {
    clone.write("version.cjs", `Object.defineProperty(process.versions, "node", { value: "${version}" })`)
    clone.ensure("packages", "--require=./version.cjs")
    return clone.read("calls")
  }

  it("are not installed again if they are whole", () => {
    expect(ensureOn(cloneWith("bundler", "glibc"))).toBe("")
  })

  it("are installed again if npm has left out this host's binary", () => {
    expect(ensureOn(cloneWith("bundler", "aix"))).toBe("ci")
  })

  it("are installed again if one was deleted, or npm's list is cut off", () => {
    const [deleted, cutOff] = [cloneWith("bundler", "glibc"), cloneWith("bundler", "glibc")]
    rmSync(join(deleted.root, "node_modules/bundler"), { recursive: true })
    cutOff.write("node_modules/.package-lock.json", '{ "pack')
    expect([ensureOn(deleted), ensureOn(cutOff)]).toEqual(["ci", "ci"])
  })

  it.each(["20.18.3", "21.7.3", "22.11.0"])("are not installed on Node %s, which is told what it needs", (version) => {
    const clone = cloneWith()
    expect(() => ensureOn(clone, version)).toThrow(`22 (from 22.12) or newer, and this is ${version}`)
    expect(clone.read("calls")).toBe("")
  })

  it.each(["20.19.0", "22.12.0", "24.0.0"])("are installed on Node %s", (version) => {
    expect(ensureOn(cloneWith(), version)).toBe("ci")
  })
})

describe("a clone's build", () => {
  it("is not repeated while the source stays the same", () => {
    const clone = new Clone()
    clone.ensure("build")
    clone.ensure("build")
    expect(clone.builds).toBe(1)
  })

  it("is repeated if a file was saved while it ran", () => {
    const clone = new Clone()
    clone.compilesWith("touch core/model/task.ts")
    clone.ensure("build")
    clone.ensure("build")
    expect(clone.builds).toBe(2)
  })

  it("is repeated after a file was removed", () => {
    const clone = new Clone()
    clone.ensure("build")
    rmSync(join(clone.root, "core/model/task.ts"))
    clone.ensure("build")
    expect(clone.builds).toBe(2)
  })
})

describe.skipIf(isBuiltin("node:sqlite"))("a clone's unoptimized SQLite", () => {
  it("is replaced for a package, and does not return", () => {
    const clone = new Clone()
    const flagsAfter = (part: string): string => {
      clone.ensure(part)
      return clone.read(addon)
    }
    expect(["sqlite", "optimized-sqlite", "sqlite"].map(flagsAfter)).toEqual(["-O0", "", ""])
  })

  it("is compiled again after a failure only if Node or the tools have changed", () => {
    const clone = new Clone()
    clone.write("bin/npm", "#!/bin/sh\necho tried >>calls; exit 1")
    clone.ensure("sqlite")
    clone.ensure("sqlite")
    expect(clone.read("calls")).toBe("tried")

    clone.write("version.cjs", 'Object.defineProperty(process, "version", { value: "v20.99.0" })')
    clone.ensure("sqlite", "--require=./version.cjs")
    expect(clone.read("calls")).toBe("tried\ntried")
  })

  it("does not get into a package if the optimized one cannot be compiled", () => {
    const clone = new Clone()
    clone.ensure("sqlite")
    clone.write("bin/npm", "#!/bin/sh\nexit 1")
    clone.ensure("optimized-sqlite")
    expect(existsSync(join(clone.root, addon))).toBe(false)
  })
})
