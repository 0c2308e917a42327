// `node --test`: each file in a process of its own.
const { spawnSync } = require("node:child_process")
const fs = require("node:fs")
const { join } = require("node:path")
const { counts, summarise } = require("node:test")._report
const { setup } = require("internal/system")

const isTest = (path) => /(^|\/)(test\/.*|test|test-[^/]*|[^/]*[._-]test)\.[cm]?[jt]s$/.test(path)

const filesBelow = (folder) =>
  fs.readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (/^(\.|node_modules$)/.test(entry.name)) return []
    return entry.isDirectory() ? filesBelow(join(folder, entry.name)) : join(folder, entry.name)
  })

function filesOf(given) {
  if (fs.existsSync(given)) return fs.statSync(given).isDirectory() ? filesBelow(given).filter(isTest) : given
  const wildcards = { "**/": "(.*/)?", "*": "[^/]*" }
  const pattern = new RegExp(`^${join(given).replace(/\*\*\/|\W/g, (mark) => wildcards[mark] ?? `\\${mark}`)}$`)
  if (given.includes("*")) return filesBelow(".").filter((path) => pattern.test(path))
  console.error(`Could not find '${given}'`)
  return process.exit(1)
}

module.exports = (named) => {
  const NODE_TEST_COUNTS = `/tmp/.test-counts-${process.pid}`
  const options = [
    ...setup.preloads.flatMap((name) => ["-r", name]),
    ...(setup.types ? [`--experimental-${setup.types}-types`] : []),
  ]
  for (const file of (named.length > 0 ? named : ["."]).flatMap(filesOf)) {
    const { status } = spawnSync("node", [...options, file], {
      stdio: "inherit",
      env: { ...process.env, NODE_TEST_COUNTS },
    })
    const own = fs.existsSync(NODE_TEST_COUNTS) ? JSON.parse(fs.readFileSync(NODE_TEST_COUNTS, "utf8")) : { tests: 0 }
    fs.rmSync(NODE_TEST_COUNTS, { force: true })
    for (const [name, count] of Object.entries(own)) counts[name] += count
    if (status !== 0) process.exitCode = 1
    // A file without tests, or one that fails beside them, counts as one.
    if (own.tests > 0 && (status === 0 || own.fail > 0)) continue
    console.log(`${status === 0 ? "✔" : "✖"} ${file}`)
    counts.tests++
    counts[status === 0 ? "pass" : "fail"]++
  }
  summarise(counts)
}
