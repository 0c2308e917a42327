// Takes the script `prepare` out of package.json while a package is packed (`pack`), and puts it back (`restore`). A git URL needs it. A packed
// package is built already and has no tools/, yet npm would warn everybody who installs it of that script.
import { readFileSync, statSync, utimesSync, writeFileSync } from "node:fs"

const file = new URL("../../package.json", import.meta.url)
const { atime, mtime } = statSync(file)
const manifest = JSON.parse(readFileSync(file, "utf8"))
// Renamed, so that it keeps its place.
const [from, to] = process.argv[2] === "pack" ? ["prepare", "prepare:git"] : ["prepare:git", "prepare"]
const scripts = Object.entries(manifest.scripts).map(([name, script]) => [name === from ? to : name, script])
writeFileSync(file, `${JSON.stringify({ ...manifest, scripts: Object.fromEntries(scripts) }, null, 2)}\n`)
// A newer file would make the build look out of date.
utimesSync(file, atime, mtime)
