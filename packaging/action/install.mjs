import { execFileSync } from "node:child_process"
import { createHash } from "node:crypto"
import { existsSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { input, withoutInputs } from "./inputs.mjs"

const source = fileURLToPath(new URL("../..", import.meta.url))
const { GITHUB_SERVER_URL, ACTION_REPOSITORY, ACTION_REF = "" } = process.env

/**
 * Returns the path of the command. It is the release that the input `version` names, else the very code that the workflow is pinned to: the
 * release of that tag or commit, or where there is none, a build.
 */
export async function install(folder) {
  const wanted = input("version").replace(/^v/, "")
  if (!/^(\d+\.\d+\.\d+[\w.-]*)?$/.test(wanted))
    throw new Error(`the input version takes a release's number, not ${wanted}`)
  const version = wanted || JSON.parse(readFileSync(join(source, "package.json"), "utf8")).version
  const isRelease = wanted !== "" || ACTION_REF === `v${version}`
  if ((isRelease || /^[\da-f]{40}$/.test(ACTION_REF)) && (await unpackRelease(version, folder))) {
    const dist = join(folder, "package/dist")
    if (isRelease || readFileSync(join(dist, "COMMIT"), "utf8").trim() === ACTION_REF) {
      console.log(`Using release ${version}`)
      return join(dist, "cli/main.js")
    }
  }
  if (wanted !== "") throw new Error(`release ${wanted} cannot be downloaded`)
  return build()
}

/** Whether the release could be downloaded. Throws if it is damaged. */
async function unpackRelease(version, folder) {
  if (!GITHUB_SERVER_URL || !ACTION_REPOSITORY) return false
  const name = `drydock-${version}.tgz`
  const address = `${GITHUB_SERVER_URL}/${ACTION_REPOSITORY}/releases/download/v${version}`
  const [archive, sums] = await Promise.all([name, "SHA256SUMS"].map((file) => download(`${address}/${file}`)))
  if (archive === undefined || sums === undefined) return false
  const sum = createHash("sha256").update(archive).digest("hex")
  if (!sums.includes(`${sum}  ${name}\n`)) throw new Error(`${name} does not have the checksum in SHA256SUMS`)
  execFileSync("tar", ["-xzf", "-"], { cwd: folder, input: archive })
  return true
}

async function download(url) {
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(120_000) })
    const content = Buffer.from(await response.arrayBuffer())
    if (!response.ok) throw new Error(`status ${response.status}`)
    return content
  } catch ({ message }) {
    console.log(`${url}: ${message}`)
    return undefined
  }
}

/** Once for all steps of a job. A rehearsal needs neither SQLite nor the page. */
function build() {
  const built = join(source, "dist/built-by-action")
  if (!existsSync(built)) {
    console.log("Building Drydock. An action that is pinned to a release starts faster")
    const options = { cwd: source, env: { ...withoutInputs(), DRYDOCK_PREPARE: "no" }, stdio: "inherit" }
    execFileSync("bash", ["-c", "npm ci --include=dev --ignore-scripts && npm run build"], options)
    writeFileSync(built, "")
  }
  return join(source, "dist/cli/main.js")
}
