import { afterAll, beforeAll, describe } from "vitest"
import { type Dockerd, missingDockerd, startDockerd } from "../../../support/dockerd.ts"
import { transcriptContract } from "../transcripts.ts"

describe.skipIf(missingDockerd() !== undefined)("with a real engine", () => {
  let dockerd: Dockerd
  beforeAll(async () => {
    dockerd = await startDockerd()
  })
  afterAll(() => dockerd.stop())

  transcriptContract("a real engine", () => `unix://${dockerd.socketPath}`, process.env.DRYDOCK_RECORD === "1")
})
