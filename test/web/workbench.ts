import { mkdirSync, mkdtempSync, rmSync } from "node:fs"
import { join, resolve } from "node:path"
import { pathToFileURL } from "node:url"
import { build, type Plugin } from "vite"
import type { Run } from "../../sim/session/run.ts"
import type { SessionOptions } from "../../sim/session/session.ts"
import type { Files } from "../../web/platform/files.ts"
import { replacements } from "../../web/platform/replacements.ts"
import type { Scene } from "../../web/simulation/scene.ts"
import { changedScene, type SceneChange } from "../../web/simulation/scene-changes.ts"
import type { Notices, Workbench } from "../../web/simulation/workbench.ts"
import { Screen, textOf } from "../../web/terminal/screen.ts"

/** Node lacks a page's Worker and XMLHttpRequest: rehearsals play on the test's thread, and runtimes come from disk. */
const withoutBrowser: Plugin = {
  name: "without-browser",
  load: (id) =>
    ({
      "thread.ts": `import { execute } from "../../rehearsal/job.ts"
        export const mayBlock = false
        export const threads_max = () => 1
        export const startThread = (done) => ({ post: (job) => setTimeout(() => done(execute(job))), end: async () => {} })`,
      "asset-files.ts": `export const readAssetFile = (name) => process.getBuiltinModule("fs").readFileSync("dist/runtimes/" + name)`,
    })[id.split("/web/platform/")[1] ?? ""],
}

interface Kept {
  readonly run: Run
  readonly files: Files
  readonly profile: string
}

/** A visit to the page without a browser. */
export interface Visit {
  readonly workbench: Workbench
  readonly scene: () => Scene
  /** Whether a program waits for keys. */
  readonly isReading: () => boolean
  /** What the last line has printed so far. */
  readonly printed: () => string
  /** What a reload would keep of the shell. */
  readonly profile: () => string
  /** All that a reload would keep. */
  readonly kept: () => Kept
  /** Runs a line to its end; what it has printed. */
  readonly enter: (line: string) => Promise<string>
}

/** Builds what the page's worker runs, with the page's own files, paths and ciphers in the place of Node's. */
export async function buildWorkbench() {
  // Within node_modules, Node loads it and not the test runner.
  mkdirSync("node_modules/.cache", { recursive: true })
  const outDir = mkdtempSync(resolve("node_modules/.cache/page-"))
  await build({
    configFile: false,
    logLevel: "error",
    plugins: [replacements(), withoutBrowser],
    resolve: { alias: { path: "pathe" } },
    build: {
      outDir,
      minify: false,
      reportCompressedSize: false,
      lib: { entry: "web/simulation/workbench.ts", formats: ["es"] },
      rolldownOptions: { output: { entryFileNames: "workbench.mjs", chunkFileNames: "[name]-[hash].mjs" } },
    },
  })
  const built: { Workbench: typeof Workbench } = await import(pathToFileURL(join(outDir, "workbench.mjs")).href)
  let last: Workbench | undefined
  function visit(options: Partial<SessionOptions>, files: Files = {}, profile = ""): Promise<Visit> {
    const defaults = { seed: "page", start: 1_767_225_600_000, managers: 3, workers: 3, strict: true }
    return reopen({ run: { options: { ...defaults, ...options }, entries: [] }, files, profile })
  }
  async function reopen({ run, files, profile }: Kept, isHeld = false): Promise<Visit> {
    last?.stop()
    const isNew = profile === "" || run.entries.length > 0
    const entries: Array<Run["entries"][number]> = []
    let scene: Scene | undefined
    let written = files
    let [screen, isReading] = [new Screen(), false]
    const workbench = new built.Workbench((kind, notice) => {
      if (kind === "scene") scene = changedScene(scene, notice as SceneChange)
      if (kind === "output") screen.write(String(notice))
      if (kind === "profile") profile = String(notice)
      if (kind === "done") entries.push(...(notice as Notices["done"]).entries)
      if (kind === "files") written = notice as Files
      if (kind === "reading") isReading = notice === true
    })
    last = workbench
    workbench.setProfile(profile)
    const printed = () => screen.lines.map(textOf).join("\n")
    const enter = async (line: string) => {
      screen = new Screen()
      await workbench.enter(line, 100)
      return printed()
    }
    await workbench.start(run, { isHeld })
    await workbench.setClock({ speed: 30 })
    if (isNew) await enter("rm -rf /project/*")
    workbench.write(files)
    written = files
    return {
      workbench,
      scene: () => scene as Scene,
      isReading: () => isReading,
      printed,
      profile: () => profile,
      kept: () => ({ run: { ...run, entries: [...entries], from: (scene as Scene).now }, files: written, profile }),
      enter,
    }
  }
  const remove = () => {
    last?.stop()
    rmSync(outDir, { recursive: true })
  }
  return { visit, reopen, remove }
}
