import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    // The long test needs the Debian package of the previous release.
    include: ["test/install/*.test.ts", ...(process.env.DRYDOCK_PREVIOUS_DEB ? ["test/install/upgrade.long.ts"] : [])],
    globalSetup: "test/install/make-release.ts",
    testTimeout: 900_000,
    hookTimeout: 900_000,
    // More than the cores: the tests on systemd hosts mostly wait.
    maxWorkers: 3,
  },
})
