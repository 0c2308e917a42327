import { execFileSync } from "node:child_process"
import { once } from "node:events"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { join } from "node:path"
import { expect, onTestFinished } from "vitest"
import { succeeded } from "../support/processes.ts"
import { EmptyProject } from "./project.ts"
import { report, root } from "./testbed.ts"

export const program = `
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
export async function useIt(project: EmptyProject, runner = ""): Promise<void> {
  const drydock = `${runner} drydock`
  expect(await project.run(`${drydock} --version`)).toMatch(/^Drydock version \d\S+\n$/)
  expect(await project.run(`${drydock} stack config -c stack.yml`)).toContain("image: nginx:1.27")
  const { status, stdout, stderr } = await project.try(`${drydock} rehearse --managers 1 --workers 1 stack.yml`)
  expect(stderr.replace(/^\d+ of \d+ done\n/gm, "")).toBe(
    "All problems are about hardening. To exit with 0 in spite of them, pass --fail-on short-outage\n",
  )
  expect({ status, stdout }).toEqual({ status: 1, stdout: expect.stringMatching(report) })
  project.write("program.mjs", program)
  expect(await project.run(`${runner} node program.mjs`)).toBe("string follower\n")
  expect(succeeded(await project.withDaemon(`${drydock} swarm init; ${drydock} node ls`, drydock))).toContain("Leader")
}

export function newProject(...path: ReadonlyArray<string>): EmptyProject {
  const project = new EmptyProject(...path)
  onTestFinished(() => project.remove())
  return project
}

/** Yarn numbers its messages: these tell of its progress, and YN0092 of its own loader for all ES modules. */
export const warning = /^(?!.*YN00(00|13|85|92)).*(warn|deprecated|ignored|YN0)/im

/** Serves the checkout's native module, so that better-sqlite3 compiles nothing and asks nobody else. Returns the variables that lead there. */
export async function sqliteMirror(): Promise<Record<string, string>> {
  const options = { cwd: join(root, "node_modules/better-sqlite3"), maxBuffer: 2 ** 26 }
  const archive = execFileSync("tar", ["-cz", "build/Release/better_sqlite3.node"], options)
  const server = createServer((_, response) => response.end(archive))
  await once(server.listen(0, "127.0.0.1"), "listening")
  onTestFinished(() => void server.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return { npm_config_better_sqlite3_binary_host: url, NODEJS_ORG_MIRROR: url }
}
