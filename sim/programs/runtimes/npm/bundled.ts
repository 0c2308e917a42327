import { file } from "../../../../core/files/entry.ts"
import { assetIndex } from "../assets.ts"
import { type Package, parseManifest } from "./manifest.ts"

/** Packages that are programs of the simulation. */
export const isBuiltIn = (name: string): boolean => /^(npm|yarn|pnpm|corepack|nodemon)$/.test(name)

/** Compilers, bundlers and test runners: too heavy for the simulation, or native. Their commands count as not simulated. */
export const isTool = (name: string): boolean =>
  !replaced.has(name) &&
  !/^@?babel.(runtime|polyfill)/.test(name) &&
  /^(@(types|angular|angular-devkit|babel|vue|vitejs|sveltejs|testing-library|typescript-eslint|eslint)\/|@nestjs\/(schematics|testing)|(eslint|babel|karma|webpack|jest)(-|$)|(react-scripts|next|nuxt|vite|vitest|esbuild|rollup|parcel|prettier|cypress|tailwindcss|sass|prisma|husky|ts-jest|nyc|lint-staged|typescript-eslint)$)/.test(
    name,
  )

/** Packages whose stand-ins are taken even where the real ones are at hand, as those are too slow or native; with their commands. */
export const replaced: ReadonlyMap<string, ReadonlyArray<string>> = new Map([
  ["bcrypt", []],
  ["bcryptjs", []],
  ["sqlite3", []],
  ["better-sqlite3", []],
  ["typescript", ["tsc"]],
  ["ts-node", ["ts-node", "ts-node-esm"]],
  ["ts-node-dev", ["ts-node-dev", "tsnd"]],
  ["tsx", ["tsx"]],
  ["pm2", ["pm2", "pm2-runtime", "pm2-docker", "pm2-dev"]],
  ["@nestjs/cli", ["nest"]],
  ["@babel/cli", ["babel"]],
  ["@babel/node", ["babel-node"]],
  ["@babel/register", []],
  ["babel-cli", ["babel", "babel-node"]],
  ["babel-register", []],
  ["esm", []],
])

/** The name of the file that stands for a package. */
const standInFor = (name: string): string =>
  name === "@nestjs/cli" ? "nest" : replaced.has(name) && /babel|^esm$/.test(name) ? "babel" : name

/** The same for packages that others depend on. */
export const replacedWithin: ReadonlySet<string> = new Set(["thread-stream"])

const registers = 'require("ts-node").register()\n'
const moreFiles: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  dotenv: { "config.js": 'require("./index.js").config()\n' },
  "ts-node": { "esm.js": registers, "register/index.js": registers, "register/transpile-only.js": registers },
  tsx: { "esm.js": 'require(".")\n', "cjs.js": 'require(".")\n' },
}

/** The package that comes with the simulation: of the major version that is asked for, else the nearest. Its files only name the asset. */
export function bundled(name: string, range: string): Package | undefined {
  const all = assetIndex().packages.filter((one) => one.name === standInFor(name))
  const major = Number(/^[\^~=v]*(\d+)/.exec(range)?.[1] ?? Number.POSITIVE_INFINITY)
  const found = all.find(({ version }) => Number.parseInt(version, 10) >= major) ?? all.at(-1)
  const commands = replaced.get(name) ?? []
  const bin = Object.fromEntries(commands.map((command) => [command, `bin/${command}`]))
  const text = JSON.stringify({ name, version: found?.version, bin })
  const manifest = parseManifest(text)
  if (found === undefined || manifest === undefined) return undefined
  const scriptOf = (command: string) => `#!/usr/bin/env node\nrequire("..").main("${command}", process.argv.slice(2))\n`
  const files = {
    "package.json": text,
    "index.js": `module.exports = process.getBuiltinModule("${found.asset}")\n`,
    ...moreFiles[name],
    ...Object.fromEntries(commands.map((command) => [`bin/${command}`, scriptOf(command)])),
  }
  return { manifest, files: Object.entries(files).map(([path, data]) => [path, file(data)]) }
}
