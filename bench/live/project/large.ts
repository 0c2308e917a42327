// A page on top of four large layers of programs, over a local link.
import { mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as pause } from "node:timers/promises"
import { startCountingProxy } from "../../../testbed/counting-proxy.ts"
import { copyPrograms } from "../real-programs.ts"
import { elapsed_ms, makeProject, type Recorder, run, type Site, timeDeploy } from "./laptop.ts"

interface Options {
  readonly rounds: number
  readonly megabytes: number
  readonly builder: string
}

const baseFile = ["FROM busybox", ...[0, 1, 2, 3].map((layer) => `COPY ${layer} /programs`)].join("\n")
const steps = "FROM base\nCOPY index.html /site/"

export async function deployLargeImage(
  site: Site,
  record: Recorder,
  { rounds, megabytes, builder }: Options,
): Promise<void> {
  const programs = join(site.laptop.folder, "programs")
  mkdirSync(programs)
  copyPrograms(programs, megabytes * 1e6, 4)
  writeFileSync(join(programs, "Dockerfile"), baseFile)

  const buildsOnManager = builder === "manager"
  const link = await startCountingProxy(join(site.laptop.folder, "link.sock"), site.managerSocket)
  const through = buildsOnManager ? { managerSocket: link.socketPath } : {}
  const { build, deploy, context } = makeProject(site, { steps, buildsOnManager, through })
  const deployPage = (page: string) => {
    writeFileSync(join(context, "index.html"), page)
    return timeDeploy(site, deploy, "/site/index.html", page)
  }

  try {
    writeFileSync(join(context, "index.html"), "")
    await build("base", programs)
    await build()
    await run("sync")
    await deployPage("page 0")
    // The disk is still busy with the base layers.
    await run("sync")
    await pause(1_000)

    for (let round = 1; round <= rounds; round++) {
      const bytesBefore = link.bytes()
      const { healthy_ms, ended_ms } = await deployPage(`page ${round}`)
      record("a changed line, until it is healthy", healthy_ms)
      record("a changed line, until the commands end", ended_ms)
      if (buildsOnManager) record("a changed line, kB on the laptop's link", (link.bytes() - bytesBefore) / 1_000)
      await pause(1_000)
    }

    for (let round = 0; round < rounds; round++) {
      record("no change, until the commands end", await elapsed_ms(deploy))
      record("the cached `docker build` alone", await elapsed_ms(build))
    }
  } finally {
    link.close()
  }
}
