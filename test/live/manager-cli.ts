import type { Fleet } from "../../testbed/fleet.ts"
import { docker } from "../conformance/docker.ts"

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
