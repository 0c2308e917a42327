// From a release's files to the first rehearsal, for each way to install, each in an empty home:
//   npm run release && npm run bench -- install [--release FOLDER] [WAY...]
// The image is loaded into the engine of DOCKER_HOST, if that is set. A git URL is measured only when it is named.
import { spawnSync } from "node:child_process"
import { copyFileSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { parseArgs } from "node:util"
import { drydockVersion } from "../core/version.ts"

/** Scripts for bash; $FILE is the release's file with this ending. */
interface Way {
  readonly ending?: string
  readonly needs?: string
  readonly install: string
  readonly command: string
  /** Prints the bytes that are installed. */
  readonly size: string
}

const inProject = { command: "node_modules/.bin/drydock", size: "du -sb node_modules" }
const unpacked = { install: 'mkdir root; tar -xf "$FILE" -C root --strip-components=1', size: "du -sb root" }
const image = `drydock:${drydockVersion}`

const ways: Readonly<Record<string, Way>> = {
  npm: { ...inProject, ending: ".tgz", install: 'npm install --no-audit "$FILE"' },
  pnpm: { ...inProject, ending: ".tgz", needs: "command -v pnpm", install: 'pnpm add "$FILE"' },
  yarn: { ...inProject, ending: ".tgz", needs: "command -v yarn", install: 'yarn add "$FILE"' },
  action: { ...unpacked, ending: ".tgz", command: "node root/dist/cli/main.js" },
  archive: { ...unpacked, ending: `linux-${process.arch}.tar.gz`, command: "root/bin/drydock" },
  deb: {
    ...unpacked,
    ending: ".deb",
    install: 'mkdir -p root/var/lib/dpkg; dpkg --root="$PWD/root" --log=log --force-not-root,bad-path --unpack "$FILE"',
    command: "root/usr/bin/drydock",
  },
  image: {
    ending: `image-${process.arch}.tar.gz`,
    needs: '[ -n "$DOCKER_HOST" ]',
    install: 'docker load --input "$FILE"',
    command: `docker run --rm --network none --volume "$PWD:/work" ${image}`,
    size: `docker image inspect --format '{{.Size}}' ${image}`,
  },
  git: { ...inProject, install: 'npm install --no-audit "git+file://$CHECKOUT"' },
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { release: { type: "string", default: "release" } },
})

const megabytes = (bytes: number): string => (bytes / 1e6).toFixed(0)

function measure(
  { ending, needs = "true", install, command, size }: Way,
  home: string,
): ReadonlyArray<string> | undefined {
  const name = ending && readdirSync(values.release).find((file) => file.endsWith(ending))
  const file = name && resolve(values.release, name)
  const env = { ...process.env, HOME: home, npm_config_cache: join(home, ".npm"), FILE: file, CHECKOUT: process.cwd() }
  const bash = (script: string) => spawnSync("bash", ["-ec", script], { cwd: home, env, encoding: "utf8" })
  if ((ending && !file) || bash(needs).status !== 0) return undefined
  const seconds = (script: string): string => {
    const { status, stderr } = bash(`TIMEFORMAT='%R %U %S'; time { ${script}; }`)
    if (status !== 0) throw new Error(`${script}: ${stderr}`)
    const [real = 0, user = 0, system = 0] = stderr.trim().split(/\s/).slice(-3).map(Number)
    return `${real.toFixed(1)} (${(user + system).toFixed(1)})`
  }
  writeFileSync(join(home, "package.json"), '{ "private": true }')
  copyFileSync("examples/voting-app.yml", join(home, "stack.yml"))
  return [
    seconds(install),
    seconds(`${command} rehearse --offline stack.yml | grep scenarios`),
    bash("ls node_modules | grep -c .").stdout.trim().replace(/^0$/, ""),
    file ? megabytes(statSync(file).size) : "",
    megabytes(Number.parseInt(bash(size).stdout, 10)),
  ]
}

console.log("| way | install, s (CPU) | first rehearsal, s (CPU) | npm packages | file, MB | installed, MB |")
console.log("|---|---|---|---|---|---|")
for (const [name, way] of Object.entries(ways)) {
  if (positionals.length === 0 ? name === "git" : !positionals.includes(name)) continue
  const home = mkdtempSync(join(tmpdir(), "drydock-bench-"))
  try {
    console.log(`| ${[name, ...(measure(way, home) ?? ["not here"])].join(" | ")} |`)
  } finally {
    rmSync(home, { recursive: true })
  }
}
