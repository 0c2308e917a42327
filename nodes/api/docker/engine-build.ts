/** The build details that /version and /info report for a simulated engine. */
export const engine = {
  kernelVersion: "6.1.0",
  operatingSystem: "Drydock",
  osVersion: "1",
  architecture: "x86_64",
  goArchitecture: "amd64",
  goVersion: "go1.25.3",
  gitCommit: "drydock",
  buildTime: "2025-11-05T00:00:00.000000000+00:00",
  containerd: "1.7.28",
  runc: "1.3.3",
  init: "0.19.0",
} as const
