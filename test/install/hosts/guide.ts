import { mkdtempSync } from "node:fs"
import { join } from "node:path"
import { expect } from "vitest"
import type { Dockerd } from "../../../testbed/dockerd.ts"
import { prepareGuestbook } from "../../../testbed/guestbook.ts"
import { readPage } from "../../support/manual.ts"
import { runProgram, succeeded } from "../../support/processes.ts"
import type { DebianHost } from "./debian-host.ts"
import type { Laptop } from "./laptop.ts"
import type { SystemdCluster } from "./systemd-cluster.ts"

export const firstBlock = (guide: string): string => /^```\w+\n(.*?)^```/ms.exec(readPage(guide))?.[1] ?? ""

/** Runs a command of a guide, counted from 1. It must print the lines that the guide shows. */
export async function followGuide(laptop: Laptop, number: number, guide = "servers"): Promise<void> {
  const step = firstBlock(guide).split(/^\$ /m)[number] ?? expect.unreachable("the guide has no such command")
  const [command, ...lines] = step.trim().split("\n")
  const printed = await laptop.run(`cd guestbook; ${command}`)
  expect(printed).not.toContain("SWMTKN")
  for (const line of lines.filter((line) => line !== "...")) expect(printed).toContain(line)
}

/** A host's Docker engine, with an empty folder for the contexts of builds. */
export function engineOf(host: DebianHost, laptop: Laptop): Pick<Dockerd, "folder" | "docker"> {
  const folder = mkdtempSync(join(laptop.home, "images-"))
  const env = { PATH: "/usr/bin", DOCKER_HOST: `unix://${join(host.pathOf(""), "../run/docker.sock")}` }
  return { folder, docker: (...args) => runProgram("docker", args, { env }).then(succeeded) }
}

/** Gives the hosts the images that they would pull for the guestbook. */
export async function addBaseImages({ hosts, laptop }: SystemdCluster): Promise<void> {
  await Promise.all(hosts.map((host) => prepareGuestbook(engineOf(host, laptop))))
}
