// The GitHub action (action.yml): gets Drydock, rehearses, and reports in the log, the run's summary and the pull request.
import { spawnSync } from "node:child_process"
import { randomUUID } from "node:crypto"
import { appendFileSync, existsSync, mkdtempSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { comment } from "./comment.mjs"
import { input, isOn, rehearseArguments, withoutInputs } from "./inputs.mjs"
import { install } from "./install.mjs"

const { RUNNER_TEMP, GITHUB_STEP_SUMMARY, GITHUB_OUTPUT, GITHUB_WORKFLOW, GITHUB_JOB } = process.env

const annotate = (level, text) => console.log(`::${level}::${text.replace(/[%\r\n]/g, encodeURIComponent)}`)

const asCode = (text) => text.replace(/^(?=.)/gm, "    ")

/** A report quotes the stack, whose lines the runner must not take for commands. */
function log(text) {
  const token = randomUUID()
  console.log(`::stop-commands::${token}\n${text}\n::${token}::`)
}

/** The folder to rehearse in. */
function workingDirectory() {
  const folder = resolve(input("working-directory"))
  if (!existsSync(folder))
    throw new Error(`there is no working-directory ${input("working-directory")}: has actions/checkout run?`)
  return folder
}

async function run() {
  const [args, comments, fails] = [rehearseArguments(), isOn("comment"), isOn("fail-on-problems")]
  const cwd = workingDirectory()
  const folder = mkdtempSync(join(RUNNER_TEMP ?? tmpdir(), "drydock-"))
  const command = await install(folder)
  const { status, stdout, stderr, error } = spawnSync(process.execPath, [command, "rehearse", ...args], {
    cwd,
    env: withoutInputs(),
    encoding: "utf8",
    maxBuffer: 2 ** 28,
  })
  if (error) throw new Error(`cannot rehearse in ${input("working-directory")}: ${error.message}`)
  log(stderr + stdout)

  // A stack that cannot be read ends with 1 too, and without a report.
  const result = status === 0 ? "passed" : status === 1 && stdout !== "" ? "problems" : "error"
  const shown = args.includes("--markdown") ? stdout : asCode(stdout)
  const report = result === "error" ? `**The rehearsal did not run.**\n\n${asCode(stderr)}` : shown
  writeFileSync(join(folder, "report"), stdout)
  if (GITHUB_OUTPUT) appendFileSync(GITHUB_OUTPUT, `result=${result}\nreport=${join(folder, "report")}\n`)
  if (GITHUB_STEP_SUMMARY) appendFileSync(GITHUB_STEP_SUMMARY, report)
  if (comments) {
    const subject = [GITHUB_WORKFLOW, GITHUB_JOB, ...["working-directory", "file", "like"].map(input)]
    // A pull request from a fork has a token that cannot write: that is no fault of its stack.
    await comment(report, input("comment-key") || subject.join("\n")).catch(({ message, status }) => {
      const remedy = [403, 404].includes(status) ? ". The job needs 'permissions: pull-requests: write'" : ""
      annotate("warning", `No comment on the pull request (${message})${remedy}`)
    })
  }
  return result === "error" || (result === "problems" && fails) ? 1 : 0
}

process.exitCode = await run().catch(({ message }) => {
  annotate("error", message)
  if (GITHUB_OUTPUT) appendFileSync(GITHUB_OUTPUT, "result=error\n")
  return 1
})
