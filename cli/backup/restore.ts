import * as api from "../../client/api/index.ts"
import { CliError, ifAnswered, reasonOf } from "../../client/errors.ts"
import { interruptible } from "../../client/interruptible.ts"
import { needing } from "../../client/missing-routes.ts"
import { counted, listed } from "../../core/counted.ts"
import { cleanPath } from "../../core/go/path.ts"
import { nanosToMillis } from "../../core/instant.ts"
import { type DataCopy, describeCopy } from "../../core/model/data/backup.ts"
import { shellWord } from "../../core/shell-word.ts"
import { shownLine } from "../../core/shown-text.ts"
import { messageOf } from "../../core/thrown.ts"
import type { AwaitedTask, LackingData, RestoreRequest } from "../../scheduler/data/backups/restore-plan.ts"
import { bool, duration, list } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { atLeast, command as define } from "../command.ts"
import { awaitServices } from "./await-services.ts"
import { forEachBatch } from "./batches.ts"
import { Installer, type PlannedArchive } from "./install.ts"
import { type Manifest, readManifest, servicesOf, titleOf } from "./manifest.ts"
import { Output } from "./output.ts"

const defaultTimeout_ms = 300_000

export const command = define({
  usage: "[OPTIONS] FOLDER [NAME...]",
  arity: atLeast(1),
  flags: {
    "dry-run": bool("Show the plan, and change nothing"),
    exclude: list("Leave out a stack, service, volume, host folder or archive"),
    node: list("Put the data of a node in the backup on this node (OLD=NEW)"),
    replace: bool("Also restore data that is not missing, and set the present files aside"),
    timeout: duration("How long to wait for the services to run (default 5m)"),
  },
  examples: [
    ["drydock restore saved", "Bring back all data that is missing"],
    ["drydock restore --replace saved shop_data", "Put one volume back to the time of the backup"],
    ["drydock restore --node worker1=new1 saved", "Give the data of a lost node to another"],
  ],
  async run(cli, { flags, changed, args: [folder = "", ...names] }) {
    const manifest = readManifest(cli, folder)
    const isSelected = selection(manifest, names, flags.exclude)
    const Archives = manifest.Archives.filter(isSelected)
    const request: RestoreRequest = {
      BackupAt: Date.parse(manifest.StartedAt),
      Archives,
      Nodes: chosenNodes(manifest, flags.node),
      Replace: flags.replace,
      IsNamed: names.length > 0,
    }
    const { Steps, Lacking } = await needing("data-backups", api.planRestore(cli.engine, request))
    const planned = Archives.flatMap((archive, index) => (Steps[index] ? { archive, step: Steps[index] } : []))

    const output = new Output(cli)
    const problems = [
      ...manifest.Missing.filter(isSelected).map((copy) => `the backup lacks ${titleOf(copy)}: ${copy.Reason}`),
      ...unusedArchives(planned),
    ]
    if (flags["dry-run"]) {
      showPlan(output, planned)
      return failIfAny("the restore would be incomplete", problems)
    }

    const restored = await restoreAll(cli, output, { folder, BackupAt: request.BackupAt, planned, problems })
    const inPlace = [...restored, ...planned.filter(({ step }) => step.Action === "done")]
    const expected = inPlace.flatMap(({ step: { Awaited, NodeID, Sharers = [NodeID] } }) =>
      Awaited.map((task) => ({ ...task, nodeIds: Sharers })),
    )

    // The plan is made again, because the node that is suggested for a lacking volume depends on the restored ones.
    const lacking = Lacking.length > 0 ? (await api.planRestore(cli.engine, { ...request, Archives: [] })).Lacking : []
    const waitsFor = ({ Waiting }: LackingData, { ServiceID, Slot }: AwaitedTask): boolean =>
      Waiting.some((one) => one.ServiceID === ServiceID && (one.Slot ?? Slot) === (Slot ?? one.Slot))
    for (const data of lacking) {
      const isSaved = manifest.Archives.some(
        ({ Name }) => Name === (data.HostFolder ? cleanPath(data.HostFolder) : data.Name),
      )
      if (expected.some((task) => waitsFor(data, task))) problems.push(describeLacking(data, isSaved))
      else if (!isSaved && names.length === 0) cli.err(`${shownLine(`Warning: ${describeLacking(data, false)}`)}\n`)
    }

    const awaited = expected.filter((task) => !lacking.some((data) => waitsFor(data, task)))
    const services = [...new Set(awaited.map(({ Service }) => Service))]
    if (services.length > 0) output.line(`Waiting for ${listed(services)} to run.`)
    const timeout_ms = changed.has("timeout") ? nanosToMillis(flags.timeout ?? 0) : defaultTimeout_ms
    for (const [service, reason] of await awaitServices(cli, awaited, timeout_ms))
      problems.push(`${service} does not run on its data: ${reason}. See 'drydock why ${shellWord(service)}'`)

    const earlier =
      inPlace.length > restored.length
        ? ` The data of ${inPlace.length - restored.length} more was in place already.`
        : ""
    output.line(
      `Restored ${counted(restored.length, "archive")} of ${manifest.StartedAt.replace(/\.\d+Z$/, "Z")}.${earlier}`,
    )
    failIfAny("the restore is incomplete", problems)
  },
})

/** Returns the test for whether the user has asked for a copy. Throws if a name stands for nothing in the backup. */
function selection(manifest: Manifest, names: ReadonlyArray<string>, excluded: ReadonlyArray<string>) {
  type Entry = DataCopy & { readonly File?: string }
  const matches = ({ Name, File, Mounts }: Entry, name: string): boolean =>
    [Name, File].includes(name.startsWith("/") ? cleanPath(name) : name) ||
    Mounts.some(({ Service, Stack }) => [Service, Stack].includes(name))
  const entries = [...manifest.Archives, ...manifest.Missing]
  const unknown = [...names, ...excluded].find((name) => !entries.some((entry) => matches(entry, name)))
  if (unknown !== undefined)
    throw new CliError(shownLine(`the backup has no data of a stack, service, volume or folder "${unknown}"`))
  return (entry: Entry): boolean =>
    (names.length === 0 || names.some((name) => matches(entry, name))) && !excluded.some((name) => matches(entry, name))
}

function chosenNodes({ Archives }: Manifest, pairs: ReadonlyArray<string>): Readonly<Record<string, string>> {
  const known = [...new Set(Archives.map(({ Node }) => Node))]
  const entries = pairs.map((pair) => {
    const [, former = "", chosen = ""] = /^([^=]+)=(.+)$/.exec(pair) ?? []
    if (chosen === "") throw new CliError(shownLine(`--node must be OLD=NEW, not "${pair}"`))
    if (!known.includes(former))
      throw new CliError(shownLine(`the backup has no data of a node "${former}", only of ${listed(known, 8)}`))
    return [former, chosen] as const
  })
  return Object.fromEntries(entries)
}

/** Describes the archives that the plan does not use, and what to do about them. An empty one is no loss. */
function unusedArchives(planned: ReadonlyArray<PlannedArchive>): ReadonlyArray<string> {
  const failed = planned.filter(
    ({ archive, step }) => step.Action === "fail" && (!archive.IsEmpty || archive.Scope === "cluster"),
  )
  const kept = planned.filter(({ archive, step }) => step.Action === "keep" && !archive.IsEmpty)
  const keptAdvice = "To replace such data, and set it aside, add --replace. To restore only some data, add its name"
  return [
    ...failed.map(
      ({ archive, step }) =>
        `${titleOf(archive)}: ${step.Reason}. To go without it, add --exclude ${shellWord(archive.File)}`,
    ),
    ...kept.map(({ archive, step }) => `${titleOf(archive)}: ${step.Node} has other data there, which is kept`),
    ...(kept.length > 0 ? [keptAdvice] : []),
  ]
}

function showPlan(output: Output, planned: ReadonlyArray<PlannedArchive>): void {
  const rows = planned.map(({ archive, step }) => [
    step.Action,
    step.Name,
    archive.Node,
    step.Node ?? "",
    servicesOf(archive).join(", "),
  ])
  output.table([["ACTION", "VOLUME OR FOLDER", "FROM", "TO", "SERVICES"], ...rows])
}

interface Restore {
  readonly folder: string
  readonly BackupAt: number
  readonly planned: ReadonlyArray<PlannedArchive>
  /** The list to which failures are added. */
  readonly problems: Array<string>
}

/** Carries out the plan, and returns the archives that it has restored. */
async function restoreAll(
  cli: Cli,
  output: Output,
  { folder, BackupAt, planned, problems }: Restore,
): Promise<ReadonlyArray<PlannedArchive>> {
  const wanted = planned.filter(({ step }) => step.Action === "restore" || step.Action === "replace")
  const batches = new Map<string, ReadonlyArray<PlannedArchive>>()
  for (const one of wanted) {
    const key = `${one.step.Batch} ${one.step.NodeID}`
    batches.set(key, [...(batches.get(key) ?? []), one])
  }
  output.total = wanted.reduce((sum, { archive }) => sum + archive.Bytes, 0)

  const restored: Array<PlannedArchive> = []
  await interruptible(cli, async (signal) => {
    const installer = new Installer(cli, { folder, BackupAt, output, signal })
    await installer.removeStaged(wanted)
    await forEachBatch([...batches.values()], signal, async (batch) => {
      try {
        const asides = await installer.restore(batch)
        restored.push(...batch)
        for (const [index, { step }] of batch.entries()) {
          const aside = asides[index] ? ` The files that were there are now in ${describeCopy(asides[index])}.` : ""
          output.line(`Restored ${describeCopy(step.Name)} on ${step.Node}.${aside}`)
        }
      } catch (error) {
        const reason = error instanceof CliError ? reasonOf(error) : messageOf(error)
        problems.push(...batch.map(({ archive }) => `${titleOf(archive)}: ${reason}`))
      }
    })
    if (restored.length < wanted.length) await ifAnswered(installer.removeStaged(wanted))
    else if (planned.length > 0) await api.endRestore(cli.engine)
  }).finally(() => output.show(""))
  return restored
}

function describeLacking({ Name, HostFolder, Waiting, Node = "NODE" }: LackingData, isSaved: boolean): string {
  const fact = `${Waiting[0]?.Service} waits for ${describeCopy(HostFolder ?? Name)}`
  const command = `drydock volume use --empty ${shellWord(Name)} ${shellWord(Node)}`
  return isSaved
    ? `${fact}, which has not been restored`
    : `${fact}, which this backup lacks. To start without that data, run '${command}'`
}

function failIfAny(title: string, problems: ReadonlyArray<string>): void {
  if (problems.length > 0)
    throw new CliError([`${title}:`, ...problems.map((line) => `  ${shownLine(line)}`)].join("\n"))
}
