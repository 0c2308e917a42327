import * as Result from "effect/Result"
import * as api from "../../../client/api/index.ts"
import { hashOf } from "../../../client/compose/open.ts"
import { readProject } from "../../../client/compose/read-project.ts"
import { CliError } from "../../../client/errors.ts"
import { writePrivately } from "../../../client/files/private.ts"
import { registryAuth } from "../../../client/registry/registry-auth.ts"
import { imageOf, selectedServices } from "../../../compose/engine/project.ts"
import {
  type LoadedModel,
  type LoadedProject,
  loadModel,
  loadProject,
  modelText,
  parseImage,
  printScalar,
  projectJson,
  projectYaml,
  variablesOf,
} from "../../../compose/index.ts"
import { servicesIn } from "../../../compose/spec/jobs.ts"
import { child, fieldsOf } from "../../../compose/spec/nodes.ts"
import type { Project, Service } from "../../../compose/spec/types.ts"
import { writeFileSync } from "../../../core/platform/files.ts"
import { resolve } from "../../../core/platform/path.ts"
import { secretsInWords } from "../../../core/redaction/commands.ts"
import { bool, type FlagValues, text } from "../../args/flag.ts"
import type { Cli } from "../../cli.ts"
import { atLeast } from "../../command.ts"
import { alignColumns } from "../../format/tabwriter.ts"
import { composeCommand } from "../command.ts"
import { separatorOf } from "../open.ts"
import { choiceOf, type ProjectFlags } from "../project.ts"
import { checkFormat, failWith } from "../report.ts"

const flags = {
  environment: bool("Print environment used for interpolation."),
  format: text("Format the output. Values: [yaml | json]"),
  hash: text("Print the service config hash, one per line."),
  images: bool("Print the image names, one per line."),
  "lock-image-digests": bool("Produces an override file with image digests"),
  models: bool("Print the model names, one per line."),
  networks: bool("Print the network names, one per line."),
  "no-consistency": bool("Don't check model consistency - warning: may produce invalid Compose output"),
  "no-env-resolution": bool("Don't resolve service env files"),
  "no-interpolate": bool("Don't interpolate environment variables"),
  "no-normalize": bool("Don't normalize compose model"),
  "no-path-resolution": bool("Don't resolve file paths"),
  output: text("Save to file (default to stdout)", { short: "o" }),
  profiles: bool("Print the profile names, one per line."),
  quiet: bool("Only validate the configuration, don't print anything", { short: "q" }),
  "resolve-image-digests": bool("Pin image tags to digests"),
  services: bool("Print the service names, one per line."),
  variables: bool("Print model variables and default values."),
  volumes: bool("Print the volume names, one per line."),
}

type Flags = FlagValues<typeof flags> & ProjectFlags
type Listing = (loaded: LoadedProject, flags: Flags) => ReadonlyArray<string>

const sortedKeys = (map: ReadonlyMap<string, unknown>): ReadonlyArray<string> => [...map.keys()].sort()

/** The digests by which docker compose detects whether a service's containers still match the file. */
const hashes: Listing = ({ project }, { hash }) =>
  (hash === "*" ? sortedKeys(project.services) : hash.split(",").sort()).map((name) => {
    const service = project.services.get(name)
    if (service === undefined) throw new CliError(`no such service: ${name}`)
    return `${name} ${hashOf(service)}`
  })

/**
 * The listings that can be printed instead of the whole project, and whether each takes names of services. The first
 * one that is asked for is printed.
 */
const listings: ReadonlyArray<readonly [flag: keyof Flags, list: Listing, ofServices: boolean]> = [
  ["services", ({ project }) => selectedServices({ ...project, services: servicesIn(project) }), false],
  ["volumes", ({ project }) => sortedKeys(project.volumes), false],
  ["networks", ({ project }) => sortedKeys(project.networks), false],
  ["models", ({ project }) => [...project.models.values()].flatMap(({ model }) => model ?? []).sort(), false],
  ["hash", hashes, false],
  ["profiles", ({ profiles }) => profiles, true],
  [
    "images",
    ({ project, env }, flags) =>
      sortedKeys(project.services).map((key) => imageOf({ ...project, separator: separatorOf(flags, env) }, key)),
    true,
  ],
  [
    "environment",
    ({ env }) =>
      Object.entries(env)
        .map(([name, value]) => `${name}=${value}`)
        .sort(),
    true,
  ],
]

const write = (cli: Cli, flags: Flags, content: string): void => {
  if (flags.quiet) return
  if (flags.output === "") cli.out(content)
  else if (secretsInWords([content]).length > 0) writePrivately(resolve(cli.cwd, flags.output), content)
  else writeFileSync(resolve(cli.cwd, flags.output), content)
}

export const config = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags,
  examples: [
    ["drydock compose config", "Show the project in the current directory"],
    ["drydock compose -f base.yaml -f more.yaml config --format json", "Merge two files and print JSON"],
  ],
  async run(cli, { flags, args }) {
    const choice = choiceOf(flags)
    const listing = listings.find(([name]) => flags[name] !== false && flags[name] !== "")
    const choices = {
      interpolate: !flags["no-interpolate"] && !flags.variables,
      allResources: flags["all-resources"],
      // Of the listings, only the hashes depend on env_files.
      resolveEnvironment: !flags["no-env-resolution"] && (listing === undefined || listing[0] === "hash"),
      normalise: !flags["no-normalize"] && !flags.compatibility,
      resolvePaths: !flags["no-path-resolution"],
      consistency: !flags["no-consistency"],
      services: listing?.[2] === false ? [] : args,
    }
    const asJson = flags.format === "json"
    // Without interpolation, --services reads the names from the raw model: a variable in place of a number or a port
    // would fail validation.
    const namesOnly = flags.services && flags["no-interpolate"]
    if (namesOnly || (listing === undefined && (flags.variables || flags["no-interpolate"]))) {
      const model = await readProject(cli, choice, choices, loadModel)
      if (Result.isFailure(model)) return failWith(cli, model.failure, "config", asJson)
      if (namesOnly) return cli.out(`${sortedKeys(fieldsOf(child(model.success.root, "services"))).join("\n")}\n`)
      if (flags.variables) return cli.out(variablesText(model.success.root, flags.format))
      return write(cli, flags, modelText(model.success, checkFormat(flags.format || "yaml")))
    }
    const loaded = await readProject(cli, choice, choices, loadProject)
    if (Result.isFailure(loaded)) return failWith(cli, loaded.failure, "config", asJson)
    if (listing !== undefined) {
      const lines = listing[1](loaded.success, flags).map((line) => `${line}\n`)
      return flags.quiet ? undefined : cli.out(lines.join(""))
    }
    const format = checkFormat(flags.format || "yaml")
    const pin = flags["lock-image-digests"] ? "only" : flags["resolve-image-digests"] ? "too" : undefined
    const project =
      pin === undefined ? loaded.success.project : await withDigests(cli, loaded.success.project, pin === "only")
    write(cli, flags, format === "json" ? projectJson(project) : projectYaml(project))
  },
})

/** An image's full name, with the digest that its registry has for it. */
const pinned = async (cli: Cli, image: string): Promise<string> => {
  const parsed = parseImage(image)
  if (Result.isFailure(parsed)) throw new CliError(parsed.failure)
  const { name, tag = "latest", digest } = parsed.success
  if (name === undefined)
    throw new CliError(`invalid repository name (${image}), cannot specify 64-byte hexadecimal strings`)
  if (digest !== undefined) return `${name}@${digest}`
  const found = await api.inspectDistribution(cli.engine, parsed.success.familiar, {
    headers: registryAuth(cli, image),
  })
  return `${name}:${tag}@${found.Descriptor?.digest ?? ""}`
}

/**
 * The project with each service's `image` pinned to a digest. With `only`, it has just the images, as an override file.
 */
const withDigests = async (cli: Cli, project: Project, only: boolean): Promise<Project> => {
  const services = new Map<string, Service>()
  for (const [name, service] of project.services) {
    const image = service.image === undefined ? {} : { image: await pinned(cli, service.image) }
    services.set(name, only ? { ...image, ...(service.triggers && { triggers: {} }) } : { ...service, ...image })
  }
  const none = new Map()
  return only
    ? {
        name: "",
        services,
        networks: none,
        volumes: none,
        secrets: none,
        configs: none,
        models: none,
        extensions: none,
      }
    : { ...project, services }
}

/** Output of `docker compose config --variables`: the variables of a project's files with their defaults. */
const variablesText = (root: LoadedModel["root"], format: string): string => {
  const variables = [...variablesOf(root).values()]
  if (format === "") {
    const rows = variables.map((one) => [one.name, one.required, one.default, one.alternate])
    const lines = [["NAME", "REQUIRED", "DEFAULT VALUE", "ALTERNATE VALUE"], ...rows].map((cells) => cells.join("\t"))
    return `${alignColumns(lines.join("\n"), { minWidth: 20, padding: 3 })}\n`
  }
  if (checkFormat(format) === "json") {
    const entries = variables.map((one) => [
      one.name,
      { Name: one.name, DefaultValue: one.default, PresenceValue: one.alternate, Required: one.required },
    ])
    return `${JSON.stringify(Object.fromEntries(entries), null, 4)}\n\n`
  }
  return variables
    .map((one) =>
      [
        `${one.name}:`,
        `    name: ${one.name}`,
        `    defaultvalue: ${printScalar(one.default, "", "spec")}`,
        `    presencevalue: ${printScalar(one.alternate, "", "spec")}`,
        `    required: ${one.required}\n`,
      ].join("\n"),
    )
    .join("")
}
