import * as Effect from "effect/Effect"
import type { Gateway, LocalView } from "../backend.ts"
import { apiVersion, minApiVersion } from "../http/protocol-version.ts"
import { json } from "../http/reply.ts"
import { type Route, route } from "../http/route.ts"
import { engine } from "./engine-build.ts"

/** GET /version. */
export const versionRoutes = (gateway: Gateway): ReadonlyArray<Route> => [
  route("GET", "/version", () => Effect.sync(() => json(render(gateway.local())))),
]

const render = ({
  engineVersion,
  apiVersion: offered = apiVersion,
  minApiVersion: lowest = minApiVersion,
}: LocalView): object => ({
  // Identifies Drydock, so that a simulation is not mistaken for real Docker.
  Platform: { Name: engine.operatingSystem },
  Components: [
    {
      Name: "Engine",
      Version: engineVersion,
      Details: {
        ApiVersion: offered,
        Arch: engine.goArchitecture,
        BuildTime: engine.buildTime,
        Experimental: "false",
        GitCommit: engine.gitCommit,
        GoVersion: engine.goVersion,
        KernelVersion: engine.kernelVersion,
        MinAPIVersion: lowest,
        Os: "linux",
      },
    },
    { Name: "containerd", Version: engine.containerd, Details: { GitCommit: engine.containerd } },
    { Name: "runc", Version: engine.runc, Details: { GitCommit: engine.runc } },
    { Name: "docker-init", Version: engine.init, Details: { GitCommit: "" } },
  ],
  Version: engineVersion,
  ApiVersion: offered,
  MinAPIVersion: lowest,
  GitCommit: engine.gitCommit,
  GoVersion: engine.goVersion,
  Os: "linux",
  Arch: engine.goArchitecture,
  KernelVersion: engine.kernelVersion,
  BuildTime: engine.buildTime,
})
