import { defineConfig } from "vitest/config"
import { filesOf } from "../tiers.ts"

// The long test needs the Debian package of the previous release.
const long = process.env.DRYDOCK_PREVIOUS_DEB ? ["test/install/hosts/upgrade.long.ts"] : []

export default defineConfig({
  test: {
    include: [...filesOf(["install"], process.env.DRYDOCK_PART), ...long],
    setupFiles: "test/support/cpu-time.ts",
    globalSetup: "test/install/make-release.ts",
    testTimeout: 900_000,
    hookTimeout: 900_000,
    // More than the cores: the tests on systemd hosts mostly wait.
    maxWorkers: 3,
  },
})
