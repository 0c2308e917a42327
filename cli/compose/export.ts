import { writeFileSync } from "../../core/platform/files.ts"
import { resolve } from "../../core/platform/path.ts"
import { int, text } from "../args/flag.ts"
import { at } from "../client/engine-client.ts"
import { command as define, exactly } from "../command.ts"
import { openNamed } from "./open.ts"
import { projectFlags } from "./project.ts"
import { containerOf, nameOf } from "./state.ts"

export const command = define({
  usage: "[OPTIONS] SERVICE",
  arity: exactly(1),
  flags: {
    index: int("index of the container if service has multiple replicas."),
    output: text("Write to a file, instead of STDOUT", { short: "o" }),
    ...projectFlags,
  },
  examples: [["drydock compose export --output web.tar web", "Keep the files of a service's container"]],
  async run(cli, { flags, args: [service = ""] }) {
    const { project, progress } = await openNamed(cli, flags)
    const container = await containerOf(cli, project.name, service, flags.index)
    const name = nameOf(container)
    const { output } = flags
    progress.tell({ id: name, text: `export ${name} to ${output || "-"}`, status: "Exporting" })
    if (progress.isDry) return
    const { signal } = new AbortController()
    const archive = cli.engine.stream(at("containers", container.Id, "/export"), { signal })
    const path = resolve(cli.cwd, output)
    if (output !== "") writeFileSync(path, "")
    for await (const chunk of archive) {
      if (output === "") cli.out(chunk)
      else writeFileSync(path, chunk, { flag: "a" })
    }
  },
})
