import { afterAll, beforeAll, describe } from "vitest"
import { type Dockerd, missingDockerd, startDockerd } from "../../../support/dockerd.ts"
import { engineContract } from "../contract.ts"
import { Bench } from "./bench.ts"

describe.skipIf(missingDockerd() !== undefined)("with a real engine", () => {
  let dockerd: Dockerd
  beforeAll(async () => {
    dockerd = await startDockerd()
  })
  afterAll(() => dockerd.stop())

  engineContract("a real engine", {
    image: "busybox:1.36",
    open: () => Bench.open(dockerd),
    lacksStartInterval: async () =>
      Number.parseInt(await dockerd.docker("version", "--format", "{{.Server.Version}}"), 10) < 25,
  })
})
