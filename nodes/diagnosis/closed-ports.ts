import type { Problem } from "../protocol/problem.ts"
import { about, type ClusterFacts, named, ofService } from "./facts.ts"

/** The published ports that a simulation cannot open. They are warnings, because the cluster itself is healthy. */
export function closedPortProblems({ reader, closedPorts }: ClusterFacts): ReadonlyArray<Problem> {
  return [...(closedPorts ?? [])].map(([port, error]) => {
    const service = [...reader.all("services")].find(({ Endpoint }) =>
      Endpoint?.Ports?.some(({ PublishedPort, Protocol }) => PublishedPort === port && Protocol !== "udp"),
    )
    const { state, advice } = explainClosedPort(error)
    return {
      ...about("network", service ? ofService(service) : named("cluster", "cluster"), `port ${port}`),
      Level: "warning",
      Cause: `port ${port} of ${service?.Spec.Name ?? "a container"} ${state} on this machine`,
      Evidence: [error],
      ClosedPort: port,
      Advice: advice,
    }
  })
}

/** Explains a closed port. `error` is that of the attempt to listen. */
export function explainClosedPort(error: string): { readonly state: string; readonly advice: string } {
  if (!error.includes("EADDRINUSE")) return { state: "cannot be opened", advice: "publish another port" }
  return {
    state: "is in use by another program",
    advice: "stop that program, and the simulation opens the port. Or publish another port",
  }
}
