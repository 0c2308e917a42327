import { at } from "../client/engine-client.ts"
import { atLeast, command as define } from "../command.ts"
import { alignColumns } from "../format/tabwriter.ts"
import { openNamed } from "./open.ts"
import { projectFlags } from "./project.ts"
import { isUp, numberOf, projectContainers, serviceOf } from "./state.ts"

interface Processes {
  readonly Titles: ReadonlyArray<string>
  readonly Processes: ReadonlyArray<ReadonlyArray<string>>
}

export const command = define({
  usage: "[SERVICES...]",
  arity: atLeast(0),
  flags: projectFlags,
  examples: [["drydock compose top", "List the processes of a project's containers"]],
  async run(cli, { flags, args }) {
    const { project } = await openNamed(cli, flags)
    const running = (await projectContainers(cli, project.name, args)).filter(({ State }) => isUp(State))
    const listed = await Promise.all(running.map(({ Id }) => cli.engine.get<Processes>(at("containers", Id, "/top"))))
    const titles = [...new Set(listed.flatMap(({ Titles }) => Titles))]
    const rows = listed.flatMap(({ Titles, Processes }, i) =>
      Processes.map((cells) => {
        const container = running[i]
        if (container === undefined) return []
        const cellOf = (title: string) => cells[Titles.indexOf(title)] ?? "-"
        return [serviceOf(container), String(numberOf(container)), ...titles.map(cellOf)]
      }),
    )
    if (rows.length === 0) return
    const text = [["SERVICE", "#", ...titles], ...rows].map((cells) => cells.join("\t")).join("\n")
    cli.out(`${alignColumns(text, { minWidth: 4, padding: 2 })}\n`)
  },
})
