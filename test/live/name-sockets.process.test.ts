import { spawn } from "node:child_process"
import { once } from "node:events"
import { fileURLToPath } from "node:url"
import { expect, it } from "vitest"
import { hasRequirement } from "../support/requirement.ts"

const program = fileURLToPath(new URL("../../dist/nodes/network/names/open-sockets.js", import.meta.url))
/** Before its first line, the program waits until nobody is connected any more. */
const late = "data:text/javascript,while (process.connected) await new Promise((done) => setTimeout(done, 10))"

// Network namespaces need root.
it.runIf(hasRequirement("root", process.getuid?.() === 0))(
  "who opens a name server's sockets ends with the daemon, however early",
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
