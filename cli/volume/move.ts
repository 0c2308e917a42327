import * as api from "../../client/api/index.ts"
import { at } from "../../client/engine-client.ts"
import { CliError, interrupted, isTemporary } from "../../client/errors.ts"
import { needing } from "../../client/missing-routes.ts"
import { nodeReference } from "../../client/node-reference.ts"
import { outlastingElections, poll, reportLoss } from "../../client/poll.ts"
import { findVolume } from "../../client/volumes.ts"
import { listed } from "../../core/counted.ts"
import { cleanPath } from "../../core/go/path.ts"
import { isWithin } from "../../core/model/data/databases.ts"
import { isStopped } from "../../core/model/lifecycle.ts"
import { isOnNode } from "../../core/model/task-state.ts"
import { shellWord } from "../../core/shell-word.ts"
import { shownLine } from "../../core/shown-text.ts"
import { dataFoldersIn } from "../../scheduler/data/holdings.ts"
import type { ListedVolume } from "../../scheduler/folders/moved-folders.ts"
import type { ShownVolume } from "../../scheduler/volumes/view.ts"
import { bool } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { command as define } from "../command.ts"
import { requireYes } from "../confirm.ts"
import { recording } from "../planning/recording.ts"
import { showPlanOf } from "../planning/show.ts"
import { MoveNews } from "./move-news.ts"

const poll_ms = 250

export const command = define({
  usage: "[OPTIONS] VOLUME [NODE]",
  arity: { min: 1, max: 2 },
  flags: {
    cancel: bool("Cancel the volume's move"),
    detach: bool("Exit immediately instead of waiting for the move to end", { short: "d" }),
    "dry-run": bool("Only show the effects"),
    verify: bool("Reread every file on both nodes while the tasks are stopped"),
  },
  examples: [
    ["drydock volume move shop_data worker2", "Copy the data while its task runs, then restart the task on worker2"],
    ["drydock volume move --cancel shop_data", "Leave the data where it is"],
  ],
  async run(cli, { flags, changed, args: [name = "", reference] }) {
    if (flags.cancel) {
      if (changed.size > 1 || reference !== undefined) throw new CliError("--cancel takes no node and no other option")
      await needing("volumes", cli.engine.post(at("drydock/volumes", name, "/cancel")))
      return cli.out(`${shownLine(`The move of ${name} is cancelled`)}\n`)
    }
    const node = reference === undefined ? undefined : await nodeReference(cli.engine, reference)
    const query = { node, verify: flags.verify ? 1 : undefined }
    const request = ({ engine }: Cli) => engine.post(at("drydock/volumes", name, "/move"), { query })
    const before = await findVolume(cli, name)
    if (flags["dry-run"]) {
      const plan = recording(cli)
      await request(plan.cli)
      return showPlanOf(cli, plan)
    }
    // If the same move is already running, it is only followed, and not requested again.
    const running = before?.Move?.State === "waiting" ? undefined : before?.Move
    if (running === undefined || flags.verify || (node ?? running.To) !== running.To) {
      if (before?.HostFolder) await askAboutWriters(cli, before)
      await request(cli)
    }
    const earlier = before?.LastMove?.EndedAt
    if (!flags.detach) return follow(cli, name, earlier)
    if (before?.HostFolder) await awaitFolderCheck(cli, name, earlier)
    cli.out(`${shownLine(name)}\n`)
  },
})

/** Asks if services still write to a host folder. What they write after the user has copied it stays behind. */
async function askAboutWriters(cli: Cli, { HostFolder = "", Home, HomeID = "" }: ShownVolume): Promise<void> {
  const path = cleanPath(HostFolder)
  const writing = (await api.listTasks(cli.engine)).filter(
    ({ NodeID, Status, Spec }) =>
      NodeID === HomeID &&
      isOnNode(Status.State) &&
      dataFoldersIn(Spec.ContainerSpec?.Mounts).some((folder) => isWithin(folder, path)),
  )
  if (writing.length === 0) return

  const services = (await api.listServices(cli.engine)).filter(({ ID }) =>
    writing.some(({ ServiceID }) => ServiceID === ID),
  )
  const warning = shownLine(
    `Warning: ${path} on ${Home} is still in use by ${listed(services.map(({ Spec }) => Spec.Name))}. This command copies no files, so what was written since your copy stays behind. To lose nothing, run 'drydock compose stop' before you copy the folder.`,
  )
  await requireYes(cli, warning)
}

/** Waits until the nodes have looked at the host folder, and throws if the move was refused for what they saw. */
async function awaitFolderCheck(cli: Cli, name: string, earlier: string | undefined): Promise<void> {
  const look = async () => {
    const volume: ListedVolume | undefined = await findVolume(cli, name)
    return volume?.MayBeRefused ? undefined : { volume }
  }
  const { volume } = await poll(cli, look, { every_ms: poll_ms, isLost: isTemporary })
  if (volume?.LastMove?.EndedAt !== earlier && volume?.LastMove?.Result !== "moved") await finish(cli, name, volume)
}

/** Follows a move until it ends. `earlier` is when the volume's previous move ended. */
async function follow(cli: Cli, name: string, earlier: string | undefined): Promise<void> {
  const start = cli.now()
  const news = new MoveNews()
  let isInterrupted = false
  const stop = cli.onInterrupt(() => {
    isInterrupted = true
  })
  const look = async () => {
    if (isInterrupted)
      throw new CliError(
        shownLine(`The move continues. To cancel it: drydock volume move --cancel ${shellWord(name)}`),
        interrupted,
      )
    const volume = await findVolume(cli, name)
    if (volume?.Move === undefined || volume.LastMove?.EndedAt !== earlier) return { volume }
    const at = `+${((cli.now() - start) / 1_000).toFixed(1)}s`.padStart(8)
    for (const line of news.see(cli.now(), [volume])) cli.out(`${at}  ${shownLine(line)}\n`)
    return undefined
  }
  const polling = {
    every_ms: poll_ms,
    isLost: isTemporary,
    silence_ms: Number.POSITIVE_INFINITY,
    onLost: reportLoss(cli),
  }
  const { volume } = await poll(cli, look, polling).finally(stop)
  await finish(outlastingElections(cli), name, volume)
}

async function finish(cli: Cli, name: string, volume: ShownVolume | undefined): Promise<void> {
  if (volume?.LastMove === undefined) throw new CliError(shownLine(`volume ${name} was removed`))
  const { Result, From, To, Error: error, SetAside } = volume.LastMove
  if (Result !== "moved") {
    const outcome = `The move of ${name} ${Result === "failed" ? "failed" : "was cancelled"}${error ? `: ${error}` : ""}`
    throw new CliError(shownLine(`${outcome}. Its home is ${volume.Home ?? "gone"}`))
  }
  const lines = [
    volume.HostFolder
      ? `The services of ${volume.HostFolder} now use that folder on ${To}. Its files were neither copied nor compared.`
      : `${name} has moved to ${To}. The copy on ${From} is kept until you remove it there.`,
    ...(SetAside ? [`The volume of that name that ${To} had before is now ${SetAside}.`] : []),
    ...(await api.listServices(cli.engine))
      .filter(({ Spec }) => volume.Services.includes(Spec.Name) && Spec.Mode?.Replicated?.Replicas)
      .map(({ Spec }) =>
        isStopped(Spec)
          ? `${Spec.Name} is stopped. To start it there: drydock compose start`
          : `${Spec.Name} is starting there. To check: drydock service ps ${shellWord(Spec.Name)}`,
      ),
  ]
  cli.out(`${lines.map(shownLine).join("\n")}\n`)
}
