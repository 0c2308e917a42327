import { CliError } from "../../client/errors.ts"
import { pull } from "../../client/registry/pull.ts"
import { fullName, splitTag } from "../../core/image-name.ts"
import { bool, text } from "../args/flag.ts"
import { command as define, exactly } from "../command.ts"
import { progressPrinter } from "./progress.ts"

export const command = define({
  usage: "[OPTIONS] NAME[:TAG|@DIGEST]",
  arity: exactly(1),
  flags: {
    "all-tags": bool("Download all tagged images in the repository", { short: "a" }),
    platform: text("Set platform if server is multi-platform capable"),
    quiet: bool("Suppress verbose output", { short: "q" }),
  },
  examples: [["drydock pull nginx:alpine", "Pull an image to a node before its tasks need it"]],
  async run(cli, { flags, args: [name = ""] }) {
    const { imageReferenceError } = await import("../../nodes/manager/controlapi/image-reference.ts")
    const invalid = imageReferenceError(name)
    if (invalid !== undefined) throw new CliError(invalid)
    const digest = name.includes("@")
    const tag = splitTag(name.split("@")[0] ?? "")[1]
    const isBare = !digest && tag === undefined
    if (flags["all-tags"] && !isBare) throw new CliError("tag can't be used with --all-tags/-a")
    const isDefault = isBare && !flags["all-tags"]
    if (isDefault && !flags.quiet) cli.out("Using default tag: latest\n")
    const reference = fullName(isDefault ? `${name}:latest` : name)
    const onProgress = flags.quiet ? undefined : progressPrinter(cli.out, cli.isTerminal)
    await pull(cli, reference, name, { platform: flags.platform, onProgress })
    cli.out(`${reference}\n`)
  },
})
