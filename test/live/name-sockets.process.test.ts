import { spawn } from "node:child_process"
import { once } from "node:events"
import { readFileSync } from "node:fs"
import { fileURLToPath } from "node:url"
import * as Effect from "effect/Effect"
import { expect, it, onTestFinished, vi } from "vitest"
import { hasRequirement } from "../support/requirement.ts"

const program = fileURLToPath(new URL("../../dist/nodes/network/names/open-sockets.js", import.meta.url))
/** Before its first line, the program waits until nobody is connected any more. */
const late = "data:text/javascript,while (process.connected) await new Promise((done) => setTimeout(done, 10))"

// Network namespaces need root.
it.runIf(hasRequirement("root", process.getuid?.() === 0))(
  "the helper that opens a name server's sockets exits when the daemon disconnects, however early",
  async () => {
    for (const before of [[], ["--import", late]]) {
      const child = spawn("unshare", ["--net", process.execPath, ...before, program], {
        stdio: ["ignore", 2, 2, "ipc"],
      })
      child.disconnect()
      expect(await once(child, "exit")).toEqual([0, null])
    }
  },
)

it.runIf(hasRequirement("root", process.getuid?.() === 0))(
  "a name server does not load the daemon's extra certificates",
  async () => {
    const { startServer }: typeof import("../../nodes/network/names/server-process.ts") = await import(
      program.replace("open-sockets", "server-process")
    )
    vi.stubEnv("NODE_EXTRA_CA_CERTS", "/dev/null")
    onTestFinished(() => void vi.unstubAllEnvs())

    const { socket, namespace } = await Effect.runPromise(startServer(`/none/${process.pid}`, expect.unreachable))
    onTestFinished(() => void socket.destroy())
    expect(readFileSync(namespace.replace(/fd.*/, "environ")).includes("NODE_EXTRA_CA_CERTS")).toBe(false)
  },
)
