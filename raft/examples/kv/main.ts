// Starts three servers, kills the leader with SIGKILL, and shows that nothing is lost: node main.js [PORT]
import { type ChildProcess, fork } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { fileURLToPath } from "node:url"

const port = Number(process.argv[2] ?? 7100)
const folder = mkdtempSync(join(tmpdir(), "kv-"))
const processes = new Map<number, ChildProcess>()

function start(id: number): void {
  const server = fileURLToPath(new URL("server.js", import.meta.url))
  processes.set(id, fork(server, [`${id}`, folder, `${port}`]))
}

/** Repeats a request until it succeeds, because an election takes about a second. */
async function request(id: number, path: string, init: RequestInit = {}): Promise<string> {
  for (;;) {
    const response = await fetch(`http://127.0.0.1:${port + id}/${path}`, init).catch(() => undefined)
    if (response?.ok) return response.text()
    for (const [member, { exitCode }] of processes)
      if (exitCode !== null) throw new Error(`member ${member} has exited with code ${exitCode}`)
    await sleep(50)
  }
}

async function leaderOf(id: number): Promise<number> {
  for (;;) {
    const { leader }: { leader: number } = JSON.parse(await request(id, ""))
    if (processes.has(leader)) return leader
    await sleep(50)
  }
}

const write = (id: number, value: string) => request(id, "color", { method: "PUT", body: value })

async function show(): Promise<void> {
  for (const id of processes.keys()) console.log(`  member ${id} reads ${await request(id, "color")}`)
}

try {
  for (const id of [1, 2, 3]) start(id)
  await write(1, "blue")
  const leader = await leaderOf(1)
  console.log(`member ${leader} leads, and color is written:`)
  await show()

  processes.get(leader)?.kill("SIGKILL")
  processes.delete(leader)
  const [survivor = 1] = processes.keys()
  console.log(`member ${leader} is killed; member ${await leaderOf(survivor)} leads:`)
  await show()

  await write(survivor, "green")
  start(leader)
  console.log(`color is written again, and member ${leader} is back:`)
  await show()
} finally {
  for (const server of processes.values()) server.kill()
  rmSync(folder, { recursive: true })
}
