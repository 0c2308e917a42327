import { defineConfig } from "vitest/config"

export default defineConfig({
  test: {
    include: ["test/install/*.test.ts"],
    globalSetup: "test/install/make-release.ts",
    testTimeout: 900_000,
    hookTimeout: 900_000,
    maxWorkers: 2,
  },
})
