// Scripts that were written against the previous release keep working. ../README.md says how to add one.

import { readFileSync, realpathSync } from "node:fs"
import { beforeAll, expect, it, vi } from "vitest"
import { mustBeBuilt, main as todaysMain } from "../../support/processes.ts"
import { type Cluster, type Facts, runScript, scripts, startSharedCluster } from "./run.ts"

/** The command under test, which may be that of another built release. */
const main = realpathSync(process.env.DRYDOCK_SCRIPTS_COMMAND ?? todaysMain)

const expected: Readonly<Record<string, Facts>> = JSON.parse(
  readFileSync(new URL("expected.json", import.meta.url), "utf8"),
)

/** Texts in the output of a script's steps, from which its author learns what has happened, or what to pass. */
const hints: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "deploy-after-local-tests": { deploy: "./logs" },
  "drain-strands-volume": { drain: "has moved to" },
  "push-private-beside-database": { deploy: "--pull" },
  "push-private-database": { deploy: "--pull" },
  "push-public-with-volume": { diff: "--pull", deploy: "--pull" },
  "rename-volume": { deploy: "--path rename-volume_old=detach", rollback: "--change-volumes" },
  "rollback-with-dump": { rollback: "_dump does not run again" },
  "rollback-with-migration": { rollback: "--rerun-jobs" },
  "second-stack-on-volume": { ps: "drydock.share=true" },
  "test-without-password": { ps: "non-zero exit (1)" },
}

// A script spends half of its time waiting for the cluster.
vi.setConfig({ maxConcurrency: 3 })

let cluster: Cluster
beforeAll(async () => {
  mustBeBuilt()
  cluster = await startSharedCluster(main)
  return cluster.stop
})

it.concurrent.for(scripts)("the script %s gives its expected result", async (script, { expect, signal }) => {
  const { facts, outputs, log } = await runScript(main, script, cluster, signal)

  expect(facts, log).toEqual(expected[script])
  for (const [step, text] of Object.entries(hints[script] ?? {}))
    expect(outputs[step], `the output of "${step}"`).toContain(text)
})

it("every expected result and hint belongs to a script", () => {
  expect(scripts).toEqual(expect.arrayContaining(Object.keys({ ...expected, ...hints })))
})
