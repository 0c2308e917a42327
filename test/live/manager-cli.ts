import type { Fleet } from "../../testbed/fleet.ts"
import { docker } from "../conformance/docker.ts"

/** Options of a service without the default waits: 5 s after it runs, 10 s for it to stop, 5 s before it restarts. */
export const quick = ["--update-monitor", "1ms", "--stop-signal", "SIGKILL", "--restart-delay", "500ms"]

/** The docker CLI at the first manager of a fleet. */
export const managerCli = (fleet: () => Fleet) => {
  /** What it prints; it must succeed. As on Docker, an update is out of sequence if the leader has just written too. */
  const swarm = async (...args: ReadonlyArray<string>): Promise<string> => {
    for (let attempt = 1; ; attempt++) {
      const { code, stdout, stderr } = await docker(`unix://${fleet().cluster.nodes[0]?.socketPath}`, args)
      if (code === 0) return stdout.trim()
      if (attempt === 3 || !stderr.includes("update out of sequence"))
        throw new Error(`docker ${args.join(" ")}: ${code} ${stderr}`)
    }
  }
  /** A service whose tasks run when this ends. */
  const create = (name: string, ...options: ReadonlyArray<string>): Promise<string> =>
    swarm("service", "create", "--detach=false", "--quiet", "--no-resolve-image", "--name", name, ...options)
  return { swarm, create }
}
