import { expect, it } from "vitest"
import { newProject, useIt, warning } from "../first-use.ts"
import { lacksTestbed, released, testbed } from "../testbed.ts"

it
  .skipIf(lacksTestbed())
  .each([
    ["pnpm", `${testbed}/pnpm/bin`, "pnpm add", ""],
    ["yarn 1", `${testbed}/yarn1/bin`, "yarn add --non-interactive", ""],
    ["yarn 4, which has no node_modules", `${testbed}/yarn4/bin`, "yarn add", "yarn"],
    ...[22, 24, 26].map((version) => [`Node ${version}`, `/opt/node${version}/bin`, "npm install", ""]),
  ])("is installed without a warning, and works, with %s", async (_, path, install, runner) => {
  const project = newProject(path)
  expect(await project.run(`cp ${released(".tgz")} drydock.tgz; ${install} ./drydock.tgz`)).not.toMatch(warning)
  await useIt(project, runner)
})
