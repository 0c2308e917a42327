import { CliError } from "../../../client/errors.ts"
import { poll } from "../../../client/poll.ts"
import { findInstaller, type Installer, type InstallerOptions, isLockError } from "../../../client/servers/busy.ts"
import type { Server } from "../../../client/servers/server.ts"
import type { Cli } from "../../cli.ts"
import { retry } from "./interaction.ts"

const wait_minutes = 30
const poll_ms = 2_000
const attempts_max = 10

/** Waits until cloud-init, apt and dpkg have finished, and says so. */
export async function awaitUpdates(
  cli: Cli,
  server: Server,
  options: InstallerOptions = { withCloudInit: true },
): Promise<void> {
  const deadline = cli.now() + wait_minutes * 60_000
  let announced: Installer | undefined
  const look = async (): Promise<true | undefined> => {
    // cloud-init may reboot the host after an update of its kernel.
    const installer = await retry(cli, () => findInstaller(server, options))
    if (installer === undefined) return true

    const { name, inspect } = installer
    if (cli.now() > deadline)
      throw new CliError(
        `${server.name} is still busy with ${name} after ${wait_minutes} minutes: see '${inspect}' there`,
      )
    if (installer !== announced) cli.out(`Waiting for ${name} to finish on ${server.name}\n`)
    announced = installer
    return undefined
  }
  await poll(cli, look, { every_ms: poll_ms, silence_ms: 0 })
}

/** Runs a step that uses apt. Updates release their locks between their phases, so the step may lose a race for one. */
export async function withApt(cli: Cli, server: Server, step: () => Promise<void>): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    await awaitUpdates(cli, server)
    try {
      return await step()
    } catch (error) {
      if (!isLockError(error) || attempt === attempts_max) throw error
    }
  }
}
