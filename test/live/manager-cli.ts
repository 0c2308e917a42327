import type { Fleet } from "../../testbed/fleet.ts"
import { docker } from "../conformance/docker.ts"

/** Options of a service without the default waits: 5 s after it runs, 10 s for it to stop, 5 s before it restarts. */
export const quick = ["--update-monitor", "1ms", "--stop-signal", "SIGKILL", "--restart-delay", "500ms"]

/** The docker CLI at the first manager of a fleet. */
export const managerCli = (fleet: () => Fleet) => {
  /** What it prints; it must succeed. */
  const swarm = async (...args: ReadonlyArray<string>): Promise<string> => {
    const { code, stdout, stderr } = await docker(`unix://${fleet().cluster.nodes[0]?.socketPath}`, args)
    if (code !== 0) throw new Error(`docker ${args.join(" ")}: ${code} ${stderr}`)
    return stdout.trim()
  }
  /** A service whose tasks run when this ends. */
  const create = (name: string, ...options: ReadonlyArray<string>): Promise<string> =>
    swarm("service", "create", "--detach=false", "--quiet", "--no-resolve-image", "--name", name, ...options)
  return { swarm, create }
}
