import { chmodSync, existsSync, mkdirSync, readdirSync } from "node:fs"
import { join, resolve } from "node:path"
import * as api from "../../client/api/index.ts"
import { CliError, reasonOf } from "../../client/errors.ts"
import { interruptible } from "../../client/interruptible.ts"
import { needing } from "../../client/missing-routes.ts"
import { counted, joined } from "../../core/counted.ts"
import { humanSize } from "../../core/go/units.ts"
import { nanosToMillis, toRfc3339 } from "../../core/instant.ts"
import { backupLabel } from "../../core/model/labels/volume-labels.ts"
import { shownLine } from "../../core/shown-text.ts"
import { messageOf } from "../../core/thrown.ts"
import type { ListedCopy } from "../../scheduler/data/backups/inventory.ts"
import { bool, duration } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { command as define, exactly } from "../command.ts"
import {
  choosePassphrase,
  encryptionFlags,
  type Passphrase,
  saveState,
  showPassphrase,
} from "../swarm/backup/backup.ts"
import { forEachBatch } from "./batches.ts"
import { type Manifest, manifestFormat, servicesOf, stateFile, titleOf, writeManifest } from "./manifest.ts"
import { Output } from "./output.ts"
import { bytesOf, inBatches, Saver, withFileNames } from "./save.ts"

type Missing = Manifest["Missing"][number]

export const command = define({
  usage: "[OPTIONS] FOLDER",
  arity: exactly(1),
  flags: {
    "dry-run": bool("List what would be saved or skipped, and write nothing"),
    "max-pause": duration("Fail rather than pause a container for longer (default 30s)"),
    ...encryptionFlags,
  },
  examples: [
    ["drydock backup saved", "Save the swarm's state, and all volumes and host folders that its services write to"],
    ["drydock backup --dry-run saved", "See what that would be"],
  ],
  async run(cli, input) {
    const {
      flags,
      changed,
      args: [folder = ""],
    } = input
    const maxPauseMs = changed.has("max-pause") ? nanosToMillis(flags["max-pause"] ?? 0) : undefined
    if (maxPauseMs !== undefined && !(maxPauseMs > 0 && maxPauseMs <= 3_600_000))
      throw new CliError("--max-pause must be between 1ms and 1h")
    const passphrase = await choosePassphrase(cli, input)
    if (!flags["dry-run"]) checkFolder(cli, folder)

    const output = new Output(cli)
    output.show("Looking for the data")
    const { Now, Copies } = await needing("data-backups", api.listBackupCopies(cli.engine)).finally(() =>
      output.show(""),
    )
    const Skipped = Copies.filter(({ IsSkipped }) => IsSkipped)
    const Missing = Copies.flatMap((copy) => (copy.Problem && !copy.IsSkipped ? { ...copy, Reason: copy.Problem } : []))
    if (flags["dry-run"]) return showPlan(output, Copies, Missing)

    const begun: Manifest = {
      Format: manifestFormat,
      StartedAt: toRfc3339(Now),
      IsFinished: false,
      Archives: [],
      Skipped,
      Missing,
    }
    createFolder(cli, folder)
    await writeManifest(cli, folder, begun)

    let manifest = begun
    await interruptible(cli, async (signal) => {
      const StateError = await saveSwarm(cli, output, join(folder, stateFile), passphrase, signal)
      const saver = new Saver(cli, { folder, maxPauseMs, output, signal })
      const wanted = Copies.filter(({ IsSkipped, Problem }) => !IsSkipped && !Problem)
      const { Archives, Missing: failed } = await saveData(saver, output, wanted, signal)
      manifest = { ...begun, IsFinished: !signal.aborted, StateError, Archives, Missing: [...Missing, ...failed] }
      await writeManifest(cli, folder, manifest)
      summarize(output, folder, manifest)
    }).finally(() => {
      output.show("")
      // The state of an interrupted backup can still be restored, but only with its passphrase.
      if (existsSync(resolve(cli.cwd, folder, stateFile))) showPassphrase(cli, passphrase, stateFile)
    })

    const lacks = [
      ...(manifest.StateError ? [`the swarm's state: ${manifest.StateError}`] : []),
      ...describe(manifest.Missing),
    ]
    if (lacks.length > 0)
      throw new CliError(
        [
          `the backup in ${folder} is incomplete. It lacks:`,
          ...lacks.map((line) => `  ${shownLine(line)}`),
          ...labelAdvice(manifest.Missing),
        ].join("\n"),
      )
  },
})

/** A backup goes only into a new or empty folder, so that it can never damage an earlier one. */
function checkFolder(cli: Cli, folder: string): void {
  if (folder === "" || folder === "-") throw new CliError("name a folder: a backup is not written to standard output")
  const path = resolve(cli.cwd, folder)
  const entries = attempt(folder, () => (existsSync(path) ? readdirSync(path) : []))
  if (entries.some((name) => name !== "lost+found"))
    throw new CliError(`${folder} is not empty. Name a new folder, because a backup never overwrites another`)
}

function createFolder(cli: Cli, folder: string): void {
  checkFolder(cli, folder)
  const path = resolve(cli.cwd, folder)
  attempt(folder, () => mkdirSync(path, { recursive: true, mode: 0o700 }) ?? chmodSync(path, 0o700))
}

function attempt<A>(folder: string, act: () => A): A {
  try {
    return act()
  } catch (error) {
    throw new CliError(`cannot write to ${folder}: ${messageOf(error)}`)
  }
}

/** Saves the swarm's state, and returns what is wrong with its file, if anything. */
async function saveSwarm(
  cli: Cli,
  output: Output,
  path: string,
  passphrase: Passphrase,
  signal: AbortSignal,
): Promise<string | undefined> {
  try {
    const { header, inUse } = await saveState(cli, path, passphrase, { force: false, signal })
    output.line(
      `Saved the swarm's state, with ${counted(header?.Nodes ?? 0, "node")} and ${counted(header?.Services ?? 0, "service")}.`,
    )
    return inUse.length > 0 ? `no reachable manager has all layers of ${joined(inUse, "and")}` : undefined
  } catch (error) {
    if (error instanceof CliError) return reasonOf(error)
    throw error
  }
}

async function saveData(
  saver: Saver,
  output: Output,
  copies: ReadonlyArray<ListedCopy>,
  signal: AbortSignal,
): Promise<Pick<Manifest, "Archives" | "Missing">> {
  const Archives: Array<Manifest["Archives"][number]> = []
  const Missing: Array<Missing> = []
  output.total = bytesOf(copies)
  await forEachBatch(inBatches(withFileNames(copies)), signal, async (batch) => {
    try {
      for (const archive of await saver.save(batch)) {
        Archives.push(archive)
        output.line(`Saved ${titleOf(archive)} (${humanSize(archive.Bytes, 3)}).`)
      }
    } catch (error) {
      const reason = error instanceof CliError ? reasonOf(error) : messageOf(error)
      const Reason =
        batch.length > 1 ? `${reason} (it is copied together with ${counted(batch.length - 1, "other mount")})` : reason
      Missing.push(...batch.map((copy) => ({ ...copy, Reason })))
    }
  })
  return { Archives: Archives.sort((a, b) => (a.File < b.File ? -1 : 1)), Missing }
}

function summarize(output: Output, folder: string, { Archives, Skipped }: Manifest): void {
  for (const copy of Skipped) output.line(`Skipped ${titleOf(copy)}, because of the label ${backupLabel}.`)
  const paused_ms = Archives.reduce((longest, { Paused_ms }) => Math.max(longest, Paused_ms), 0)
  const pause = paused_ms > 0 ? ` The longest pause of a container was ${(paused_ms / 1_000).toFixed(1)} s.` : ""
  output.line(`Wrote ${counted(Archives.length, "archive")} (${humanSize(bytesOf(Archives), 3)}) to ${folder}.${pause}`)
}

const describe = (missing: ReadonlyArray<Missing>): ReadonlyArray<string> =>
  missing.map((copy) => `${titleOf(copy)}: ${copy.Reason}`)

/** Says with which labels the missing data is left out on purpose. */
function labelAdvice(missing: ReadonlyArray<Missing>): ReadonlyArray<string> {
  const labels = missing.flatMap(({ Mounts }) =>
    Mounts.map(({ Service, Target }) => `  ${shownLine(`${Service}: ${backupLabel}.${Target}=skip`)}`),
  )
  return labels.length > 0 ? ["If that data needs no backup, give its services these labels:", ...new Set(labels)] : []
}

function showPlan(output: Output, copies: ReadonlyArray<ListedCopy>, missing: ReadonlyArray<Missing>): void {
  const rows = copies.map((copy) => {
    const { Name, Node, Bytes, IsSkipped, Problem } = copy
    const action = Problem ? "fail" : "save"
    return [
      IsSkipped ? "skip" : action,
      Name,
      Node,
      Bytes === undefined ? "" : humanSize(Bytes, 3),
      servicesOf(copy).join(", "),
    ]
  })
  output.table([["ACTION", "VOLUME OR FOLDER", "NODE", "SIZE", "SERVICES"], ...rows])
  if (missing.length > 0)
    throw new CliError(
      [
        "the backup would lack:",
        ...describe(missing).map((line) => `  ${shownLine(line)}`),
        ...labelAdvice(missing),
      ].join("\n"),
    )
}
