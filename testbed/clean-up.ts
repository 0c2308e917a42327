import { spawnSync } from "node:child_process"
import { readFileSync, rmSync } from "node:fs"

const pending = new Set<() => void>()

process.on("exit", () => {
  for (const cleanUp of [...pending].reverse()) cleanUp()
})

/**
 * Runs `cleanUp` when this process exits, unless the returned function is called first. An interrupted program cannot
 * stop what it was still starting, because it has no handle for that yet.
 */
export function atExit(cleanUp: () => void): () => void {
  pending.add(cleanUp)
  return () => void pending.delete(cleanUp)
}

/** Kills the processes of a network namespace, and their children: a container has another namespace than its shim. */
export function killAllIn(namespace: string): void {
  const script = `pids=$(ip netns pids "$1" | xargs); [ -z "$pids" ] || kill -KILL $(ps -o pid= --ppid "$pids") $pids`
  spawnSync("sh", ["-c", script, "sh", namespace], { stdio: "ignore" })
}

export function unmountBelow(folder: string): void {
  for (const line of readFileSync("/proc/self/mounts", "utf8").split("\n").reverse()) {
    const at = line.split(" ")[1] ?? ""
    if (at.startsWith(`${folder}/`)) spawnSync("umount", ["-l", at])
  }
}

export function removeWithMounts(folder: string): void {
  unmountBelow(folder)
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
}
