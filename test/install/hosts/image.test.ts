import { readFileSync } from "node:fs"
import { join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { parse } from "yaml"
import { drydockVersion } from "../../../core/version.ts"
import { type Dockerd, missingDockerd, startDockerd } from "../../../testbed/dockerd.ts"
import { runProgram, succeeded } from "../../support/processes.ts"
import { EmptyProject } from "../project.ts"
import { lacksDebianHosts, released, report, root, stack, stackEnv, testbed } from "../testbed.ts"

const image = `drydock:${drydockVersion}`
const example = (name: string) => parse(readFileSync(join(root, "examples/ci", name), "utf8"))

describe.skipIf(lacksDebianHosts() || missingDockerd())("the image", () => {
  let engine: Dockerd
  let project: EmptyProject
  const options = () => ({ env: { ...process.env, ...stackEnv, DOCKER_HOST: `unix://${engine.socketPath}` } })
  const run = (...args: ReadonlyArray<string>) =>
    runProgram(
      "docker",
      ["run", "--rm", "--network=none", "--env=TAG", `--volume=${project.folder}:/work`, ...args],
      options(),
    )

  beforeAll(async () => {
    project = new EmptyProject()
    project.write("docker-stack.yml", stack)
    // A name server that is not there refuses at once, and apt takes what the base has in its cache.
    engine = await startDockerd({ flags: ["--dns=127.0.0.1"] })
    await engine.docker("import", join(testbed, "slim.tar"), "debian:debootstrap")
    const out = join(engine.folder, "release")
    const args = ["image", "--fast", "--base=debian:debootstrap", `--package=${released(".tgz")}`, `--out=${out}`]
    succeeded(await runProgram(process.execPath, [join(root, "tools/release/main.mjs"), ...args], options()))
    await engine.docker("rmi", image)
    await engine.docker("load", "--input", released(".tar.gz", out))
  })
  afterAll(async () => {
    project?.remove()
    await engine?.stop()
  })

  it("takes Drydock's commands, from any user and without writing", async () => {
    const outcome = await run(
      "--user=1234",
      "--read-only",
      image,
      "rehearse",
      "--managers=1",
      "--workers=1",
      "stack.yml",
    )
    expect(outcome).toMatchObject({ status: 1, stdout: expect.stringMatching(report) })
  })

  it("has git, for another user's checkout too", async () => {
    await project.run("git init")
    expect(succeeded(await run(image, "sh", "-c", "git status --short"))).toContain("stack.yml")
  })

  it("runs the example for GitLab, which passes a shell to the entry point", async () => {
    const job = example("gitlab.yml").rehearse
    const outcome = await run(job.image.replace("REGISTRY/", ""), "sh", "-c", job.script.join("\n"))
    expect(outcome).toMatchObject({ status: 1, stdout: expect.stringMatching(report) })
    expect(await project.run(`ls ${job.artifacts.paths}; cat ${job.artifacts.reports.junit}`)).toContain("<failure")
  })

  it("runs the example for Woodpecker, which replaces the entry point", async () => {
    const [step] = example("woodpecker.yml").steps
    const outcome = await run(
      "--entrypoint=/bin/sh",
      step.image.replace("REGISTRY/", ""),
      "-c",
      step.commands.join("\n"),
    )
    expect(outcome).toMatchObject({ status: 1, stdout: expect.stringMatching(report) })
  })
})
