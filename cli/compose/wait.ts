import { planDown } from "../../compose/engine/plan.ts"
import { bool } from "../args/flag.ts"
import { at } from "../client/engine-client.ts"
import { atLeast, command as define } from "../command.ts"
import { CliError } from "../errors.ts"
import { execute } from "./execute.ts"
import { openNamed } from "./open.ts"
import { projectFlags } from "./project.ts"
import { isUp, projectContainers, readState } from "./state.ts"

export const command = define({
  usage: "SERVICE [SERVICE...] [OPTIONS]",
  arity: atLeast(1),
  flags: { "down-project": bool("Drops project when the first container stops"), ...projectFlags },
  examples: [["drydock compose wait migrate", "Wait until a service has done its work"]],
  async run(cli, { flags, args }) {
    const opened = await openNamed(cli, flags, args)
    const { project } = opened
    const running = (await projectContainers(cli, project.name, args)).filter(({ State }) => isUp(State))
    if (running.length === 0) throw new CliError(`no containers for project ${JSON.stringify(project.name)}`)
    const end = async ({ Id }: (typeof running)[number]): Promise<number> => {
      const { StatusCode } = await cli.engine.post<{ readonly StatusCode: number }>(at("containers", Id, "/wait"))
      cli.out(`container ${JSON.stringify(Id)} exited with status code ${StatusCode}\n`)
      return StatusCode
    }
    const ends = running.map(end)
    const codes = flags["down-project"] ? [await Promise.race(ends)] : await Promise.all(ends)
    if (flags["down-project"]) {
      const options = { services: [], removeOrphans: true, volumes: false }
      await execute(cli, opened, planDown(project, await readState(cli, project), options))
      await Promise.allSettled(ends)
    }
    const code = codes.find((one) => one !== 0)
    if (code !== undefined) throw new CliError("", code)
  },
})
