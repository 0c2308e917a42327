// @ts-check
// Passes Stryker's requests to test/mutants/runner.ts, in a worker of vitest that stays for all mutants. Stryker's own plugin for
// vitest starts a worker and loads the source for each mutant, which takes much longer than the tests.
import { once } from "node:events"
import { BroadcastChannel } from "node:worker_threads"
import { startVitest } from "vitest/node"

class ResidentVitest {
  #channel = new BroadcastChannel("mutants")
  /** The worker exits only if something is wrong. */
  #exited = startVitest("test", [], { config: "test/mutants/vitest.config.ts", watch: false }).then((vitest) => {
    const reasons = vitest.state.getUnhandledErrors().map((error) => Object(error).message)
    throw new Error(`vitest has stopped: ${reasons.join("; ")}`)
  })

  capabilities() {
    return { reloadEnvironment: false }
  }

  async init() {
    // The worker would keep this process alive if a signal stopped only Stryker.
    process.once("disconnect", () => process.exit(1))
    await this.#answer()
  }

  dryRun() {
    this.#channel.postMessage("dry run")
    return this.#answer()
  }

  /** @param {import("../../test/mutants/runner.ts").MutantRun} run */
  mutantRun(run) {
    this.#channel.postMessage(run)
    return this.#answer()
  }

  /** After an error, Stryker tries the mutant again in a new process. */
  async #answer() {
    const [{ data }] = await Promise.race([once(this.#channel, "message"), this.#exited])
    return data
  }
}

export const strykerPlugins = [{ kind: "TestRunner", name: "resident-vitest", injectableClass: ResidentVitest }]
