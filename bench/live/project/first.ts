// First deploys of images of several shapes, to a cluster that has nothing of them.
import { mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { copyPrograms } from "../real-programs.ts"
import { descendantsCpu } from "../tree-cpu.ts"
import { makeProject, type Recorder, run, type Site, timeDeploy } from "./laptop.ts"

export interface Shape {
  readonly megabytes: number
  readonly layers: number
  /** Whether the laptop has built the images before the deploy. */
  readonly isBuilt: boolean
  /** How many services have an image of their own on top of those layers. */
  readonly images?: number
}

export const shapes: Readonly<Record<string, Shape>> = {
  build: { megabytes: 250, layers: 4, isBuilt: false },
  built: { megabytes: 1_000, layers: 4, isBuilt: true },
  "one-layer": { megabytes: 250, layers: 1, isBuilt: true },
  "fifty-layers": { megabytes: 100, layers: 50, isBuilt: true },
  "five-images": { megabytes: 250, layers: 4, isBuilt: false, images: 5 },
}

export async function deployFirst(site: Site, record: Recorder, shape: Shape): Promise<void> {
  const { megabytes, layers, isBuilt, images = 1 } = shape
  const copies = Array.from({ length: layers }, (_, layer) => `COPY ${layer} /programs`)
  const base = ["FROM busybox", ...copies].join("\n")
  const steps = [isBuilt ? "FROM base" : base, "COPY index.html /site/", "ARG NAME", "ENV NAME=$NAME"].join("\n")
  const { build, buildAll, deploy, context } = makeProject(site, { steps, images })
  const programs = isBuilt ? join(site.laptop.folder, "programs") : context
  for (let layer = 0; layer < layers; layer++) mkdirSync(join(programs, String(layer)), { recursive: true })
  copyPrograms(programs, megabytes * 1e6, layers)
  writeFileSync(join(context, "index.html"), "page")
  if (isBuilt) {
    writeFileSync(join(programs, "Dockerfile"), base)
    await build("base", programs)
    await buildAll()
  }
  await run("sync")

  const cpuBefore = descendantsCpu()
  const { healthy_ms } = await timeDeploy(site, deploy, "/site/index.html", "page", images)
  record("until it is healthy", healthy_ms)
  record("CPU of all hosts", descendantsCpu() - cpuBefore)
}
