import type { CommandLine } from "../../machine/engine/options.ts"
import type { Process } from "../../machine/kernel/process.ts"

/**
 * The options that a tool has: letters, then long names that `long-options.ts` gives no letter. It carries them out, or they change nothing here.
 * Tools without a row take any.
 */
const table: Readonly<Record<string, string>> = {
  cat: "nbuAvetETs",
  head: "ncqvz",
  tail: "ncqvfFsz retry pid sleep-interval",
  wc: "lwcmL",
  sort: "nrfhVgtkosubcCzTSmRMdi parallel",
  uniq: "cduifswzD",
  cut: "fcbdsnz complement output-delimiter",
  tr: "cCdst",
  seq: "swf",
  tee: "aip output-error",
  nl: "bwsvin",
  fold: "wbs",
  tac: "s",
  paste: "dsz",
  split: "blnad numeric-suffixes additional-suffix verbose",
  cmp: "sn",
  comm: "123 nocheck-order",
  diff: "quUaNrwbBiZsxLd color unified strip-trailing-cr normal",
  base64: "dwi",
  "md5sum sha1sum sha256sum sha512sum": "csbtwz strict quiet warn ignore-missing tag",
  "grep egrep fgrep":
    "EFPGefiwxrRHhmABCvnqlLcosaIUzZbdD label no-group-separator color colour include exclude exclude-dir line-buffered binary-files",
  sed: "nErisuzbc sandbox follow-symlinks posix",
  jq: "nRrjcsSefaMCb args jsonargs color-output indent tab from-file null-input raw-input raw-output join-output compact-output slurp sort-keys exit-status ascii-output monochrome-output unbuffered",
  ls: "1aAdlhnrRtSFpLCwksGHNqUfxgomvIcu sort color time-style full-time group-directories-first block-size",
  du: "sdhackxmbBLHDPl0 apparent-size exclude",
  stat: "cLf printf",
  basename: "asz",
  readlink: "femnsqvz",
  truncate: "scr",
  xargs:
    "0IdnLrtPsxaE null replace delimiter max-args max-lines no-run-if-empty verbose max-procs max-chars exit arg-file eof",
  od: "AtjNwvcbxdois",
  hexdump: "Ccensv",
  xxd: "prlscgu",
}

const byTool: ReadonlyMap<string, ReadonlySet<string>> = new Map(
  Object.entries(table).flatMap(([tools, row]) => {
    const [letters = "", ...names] = row.split(" ")
    return tools.split(" ").map((name) => [name, new Set([...letters, ...names, "help"])] as const)
  }),
)

/** Why a tool must not go on: its answer would be wrong without this option. */
export function optionError({ name, kernel }: Process, { options }: CommandLine): string | undefined {
  // The health check of a task must not fail for what the simulation lacks.
  const known = kernel.isTask ? undefined : byTool.get(name)
  const unknown = known && [...options.keys()].find((option) => !known.has(option))
  return unknown && `not simulated: the option ${unknown.length > 1 ? "--" : "-"}${unknown}`
}
