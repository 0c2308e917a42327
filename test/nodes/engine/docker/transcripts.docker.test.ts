import { afterAll, beforeAll, describe } from "vitest"
import { type Dockerd, missingDockerd, startDockerd } from "../../../support/dockerd.ts"
import { transcriptContract } from "../transcripts.ts"

describe.skipIf(missingDockerd() !== undefined)("with a real engine", () => {
  let dockerd: Dockerd
  beforeAll(async () => {
    // The transcripts have the sizes and layers of this store. Docker 29 would choose that of containerd.
    dockerd = await startDockerd({ flags: ["--storage-driver", "overlay2"] })
  })
  afterAll(() => dockerd.stop())

  transcriptContract("a real engine", () => `unix://${dockerd.socketPath}`, process.env.DRYDOCK_RECORD === "1")
})
