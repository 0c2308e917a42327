import * as api from "../client/api/index.ts"
import { at, engineNow } from "../client/engine-client.ts"
import { CliError, forEach } from "../client/errors.ts"
import type { Config, Secret } from "../client/types.ts"
import { byName } from "../core/go/natural-order.ts"
import { goTime } from "../core/go/time.ts"
import type { SecretSpec } from "../core/model/index.ts"
import { readContent } from "./args/content.ts"
import { bool, filters, format, inspectFormat, labels, text } from "./args/flag.ts"
import type { Cli } from "./cli.ts"
import { atLeast, command as define, exactly, noArgs } from "./command.ts"
import { ago, capitalize } from "./format/human.ts"
import { inspectAll } from "./format/inspect.ts"
import { labelFields, labelLines } from "./format/labels.ts"
import { type Listing, type Row, renderList } from "./format/listing.ts"
import { toMap } from "./service/options/key-value.ts"

type Kind = "secret" | "config"
type Example = readonly [command: string, meaning: string]

interface CreateOptions {
  readonly label: ReadonlyArray<string>
  readonly "template-driver": string
}

async function create(
  cli: Cli,
  kind: Kind,
  spec: SecretSpec,
  { label, "template-driver": driver }: CreateOptions,
): Promise<void> {
  const body = { ...spec, Labels: toMap(label), ...(driver !== "" && { Templating: { Name: driver } }) }
  const created = await api.createData(cli.engine, kind, { body })
  cli.out(`${created.ID}\n`)
}

export const createSecret = define({
  usage: "[OPTIONS] SECRET [file|-]",
  arity: { min: 1, max: 2 },
  flags: {
    driver: text("Secret driver", { short: "d" }),
    label: labels("Secret labels", { short: "l" }),
    "template-driver": text("Template driver"),
  },
  examples: [["printf swordfish | drydock secret create db_password -", "Create a secret from standard input"]],
  async run(cli, { flags, args: [name = "", file = ""] }) {
    const hasDriver = flags.driver !== ""
    if (hasDriver && file !== "") throw new CliError("When using secret driver secret data must be empty")
    if (!hasDriver && file === "") throw new CliError("secret file is required")
    const source = hasDriver
      ? { Driver: { Name: flags.driver } }
      : { Data: (await readContent(cli, file)).toString("base64") }
    await create(cli, "secret", { Name: name, ...source }, flags)
  },
})

export const createConfig = define({
  usage: "[OPTIONS] CONFIG file|-",
  arity: exactly(2),
  flags: { label: labels("Config labels", { short: "l" }), "template-driver": text("Template driver") },
  examples: [["drydock config create nginx_conf ./nginx.conf", "Create a config from a file"]],
  async run(cli, { flags, args: [name = "", file = ""] }) {
    const content = await readContent(cli, file).catch((error: unknown) => {
      throw error instanceof CliError
        ? new CliError(`Error reading content from ${JSON.stringify(file)}: ${error.message}`)
        : error
    })
    await create(cli, "config", { Name: name, Data: content.toString("base64") }, flags)
  },
})

const prettySecret = (secret: Secret): string =>
  [
    `ID:              ${secret.ID}`,
    `Name:              ${secret.Spec.Name}`,
    ...labelLines(secret.Spec.Labels),
    `Driver:            ${secret.Spec.Driver?.Name ?? ""}`,
    `Created at:        ${capitalize(goTime(secret.CreatedAt))}`,
    `Updated at:        ${capitalize(goTime(secret.UpdatedAt))}`,
  ].join("\n")

const prettyConfig = (config: Config): string =>
  [
    `ID:\t\t\t${config.ID}`,
    `Name:\t\t\t${config.Spec.Name}`,
    ...labelLines(config.Spec.Labels),
    `Created at:            \t${capitalize(goTime(config.CreatedAt))}`,
    `Updated at:            \t${capitalize(goTime(config.UpdatedAt))}`,
    "Data:",
    Buffer.from(config.Spec.Data ?? "", "base64").toString("utf8"),
  ].join("\n")

const namesOf = (kind: Kind): string => `${kind} [${kind}...]`.toUpperCase()

const inspect = (kind: Kind, pretty: (object: Secret) => string, example: Example) =>
  define({
    usage: `[OPTIONS] ${namesOf(kind)}`,
    arity: atLeast(1),
    flags: { format: inspectFormat(), pretty: bool("Print the information in a human friendly format") },
    examples: [example],
    async run(cli, { flags, args }) {
      const get = (name: string) => api.inspectData(cli.engine, kind, name)
      const style = { format: flags.format, type: `swarm.${capitalize(kind)}`, raw: true, templateStatus: 1 }
      if (!flags.pretty && flags.format !== "pretty") return inspectAll(cli, args, style, get)
      for (const name of args) cli.out(`${pretty(await get(name))}\n`)
    },
  })

export const inspectSecrets = inspect("secret", prettySecret, [
  "drydock secret inspect --pretty db_password",
  "Show a secret without its content",
])
export const inspectConfigs = inspect("config", prettyConfig, [
  "drydock config inspect --pretty nginx_conf",
  "Show a config with its content",
])

const list = (kind: Kind) =>
  define({
    usage: "[OPTIONS]",
    arity: noArgs,
    flags: { filter: filters(), format: format(), quiet: bool("Only display IDs", { short: "q" }) },
    examples: [[`drydock ${kind} ls --filter label=com.docker.stack.namespace=app`, `List the ${kind}s of a stack`]],
    async run(cli, { flags }) {
      const driver = (Driver = "") => kind === "secret" && { Driver }
      const shown = { ID: "ID", Name: "NAME", ...driver("DRIVER"), CreatedAt: "CREATED", UpdatedAt: "UPDATED" }
      const listing: Listing = {
        type: `*${kind}.${kind}Context`,
        headers: { ...shown, Labels: "LABELS" },
        columns: Object.keys(shown),
      }
      const objects = await api.listData(cli.engine, kind, { filters: flags.filter })
      const rows = objects.toSorted(byName(({ Spec }) => Spec.Name)).map(
        ({ ID, Spec, CreatedAt, UpdatedAt }): Row => ({
          ID,
          Name: Spec.Name,
          CreatedAt: ago(CreatedAt, engineNow(cli)),
          UpdatedAt: ago(UpdatedAt, engineNow(cli)),
          ...labelFields(Spec.Labels),
          ...driver("Driver" in Spec ? Spec.Driver?.Name : undefined),
        }),
      )
      cli.out(await renderList(listing, rows, flags))
    },
  })

export const listSecrets = list("secret")
export const listConfigs = list("config")

const remove = (kind: Kind, example: string) =>
  define({
    usage: namesOf(kind),
    arity: atLeast(1),
    flags: {},
    examples: [[`drydock ${kind} rm ${example}`, `Remove an unused ${kind}`]],
    run: (cli, { args }) =>
      forEach(args, async (name) => {
        await cli.engine.delete(at(`${kind}s`, name))
        cli.out(`${name}\n`)
      }),
  })

export const removeSecrets = remove("secret", "db_password")
export const removeConfigs = remove("config", "nginx_conf")
