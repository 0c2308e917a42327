// Puts a service's changes into words. Any text that users write may be a password, so values are shown only for
// images, numbers and the names of objects.

import { displayName } from "../../../core/image-name.ts"
import { sharedPathLabel } from "../../../core/model/data/kept-volumes.ts"
import { filesLabel } from "../../../core/model/data/project-files.ts"
import { sourcesLabel } from "../../../core/model/in-place.ts"
import { rollbackLabel } from "../../../core/model/labels/rollback-label.ts"
import { containerLabel } from "../../../core/model/labels/values/container-keys.ts"
import { dependsOnLabel, runOnceLabel } from "../../../core/model/labels/values/dependencies.ts"
import { hooksLabel } from "../../../core/model/labels/values/hooks.ts"
import { overlapLabel } from "../../../core/model/labels/volume-labels.ts"
import { stoppedLabel } from "../../../core/model/lifecycle.ts"
import { anchorFolder, useOf } from "../../../core/model/mounts.ts"
import { unbuiltImage } from "../../../core/model/shipped-image.ts"
import type { ShownStep } from "../../../nodes/protocol/release.ts"
import { mayFinishLabel } from "../../../scheduler/orchestrator/restart-policy.ts"
import type { Change } from "../../../scheduler/spec-diff.ts"
import { withShortImages } from "../../format/short-images.ts"
import { foldedList, foldRepeats } from "./fold.ts"

export const shownImage = (image: string): string =>
  image === unbuiltImage ? "(not built)" : withShortImages(displayName(image))

/** The name of a secret or config without its version suffix. */
export const withoutVersion = (name: string): string => name.replace(/\.[0-9a-f]{12}$/, "")

const overwritesNote = "(overwrites a manual change)"

export const isManual = ({ Manual = [] }: ShownStep, { path }: Change): boolean =>
  Manual.some((manual) => `${path}.`.startsWith(`${manual}.`) || manual.startsWith(`${path}.`))

/** One phrase for each thing that changes. */
export function describeChanges(step: ShownStep, isRollback: boolean, isFolded = false): ReadonlyArray<string> {
  const groups = (step.Changes ?? []).map((change) => ({ change, variables: [variableOf(change) ?? ""] }))
  const shown = foldRepeats(
    groups,
    // A change that overwrites a manual one is always named.
    ({ change }) => (isFolded && variableOf(change) && !isManual(step, change) ? verbOf(change) : undefined),
    (alike, first) => ({ ...first, variables: alike.flatMap(({ variables }) => variables) }),
  )
  const phrases = shown.flatMap(({ change, variables }) => {
    if (variables.length > 1) return `variables ${foldedList(variables)} ${verbOf(change)}`
    const phrase = describeChange(change, isRollback)
    if (isManual(step, change)) return `${phrase ?? describeSetting(change)} ${overwritesNote}`
    return phrase ?? []
  })
  if (phrases.length > 0) return [...new Set(phrases)]
  // The only differences are in labels that usually follow from another change.
  const labels = (step.Changes ?? []).map((change) =>
    bookkeeping.test(change.path) ? "Drydock's own labels changed" : describeSetting(change),
  )
  return [...new Set(labels)]
}

const bookkeeping =
  /^Labels\.drydock\.(checkout-owner|container-name|early-names|ignored|image-name|in-place|keep|may-stop-first|no-retry|pulled|rotate-logs|run-once|umask)$/

function verbOf({ before, after }: Change): string {
  if (before === undefined) return "added"
  return after === undefined ? "removed" : "changed"
}

const fieldOf = ({ path }: Change): string => path.replace(/^TaskTemplate\.(ContainerSpec\.)?/, "")

const variableOf = (change: Change): string | undefined => /^Env\.(.*)/s.exec(fieldOf(change))?.[1]

/** Describes one change. Returns undefined for Drydock's own bookkeeping. */
function describeChange(change: Change, isRollback: boolean): string | undefined {
  const { path, before, after } = change
  const field = fieldOf(change)
  if (field === "Image") return describeImages(String(before), String(after))
  if (field === "Mode.Replicated.Replicas") return `replicas ${before} -> ${after}`
  if (field.startsWith("Env.")) return `variable ${variableOf(change)} ${verbOf(change)}`
  if (/^(Secret|Config)s\b/.test(field)) return describeFile(change, isRollback)
  if (mountPath.test(path)) return describeMount(change)

  if (path === `Labels.${stoppedLabel}`) return after ? "is stopped" : "is started again"
  if (path === `Labels.${runOnceLabel}` && before && after) return isRollback ? undefined : "runs again"
  if (path === `Labels.${sourcesLabel}` && before && after) return isRollback ? undefined : "mounted files changed"
  if (path === `Labels.${dependsOnLabel.name}`) return `depends_on ${verbOf(change)}`
  if (path === `Labels.${rollbackLabel}` || path === `Labels.${overlapLabel}`) return describeSetting(change)
  return /^Labels\.(drydock|com\.docker\.stack)\./.test(path) ? undefined : describeSetting(change)
}

function describeImages(before: string, after: string): string {
  const hasSameTag = shownImage(before) === shownImage(after)
  const shown = (image: string): string => (hasSameTag ? image.replace(/@sha256:(.{12}).*/, "@$1") : shownImage(image))
  return `image ${shown(before)} -> ${shown(after)}`
}

function describeFile(change: Change, isRollback: boolean): string {
  const field = fieldOf(change)
  const [kind, member] = field.startsWith("Secrets") ? ["secret", "SecretName"] : ["config", "ConfigName"]
  if (field.endsWith(`.${member}`)) {
    const [from, to] = [change.before, change.after].map((name) => withoutVersion(String(name)))
    if (from !== to) return `${kind} ${from} -> ${to}`
    return `${kind} ${from} ${isRollback ? "returns to the value that it had then" : "gets another value"}`
  }

  const name: unknown = Object(change.before ?? change.after)[member]
  return typeof name === "string" ? `${kind} ${withoutVersion(name)} ${verbOf(change)}` : describeSetting(change)
}

/** Captures the target of a mount, and the field that changes unless the whole mount is added or removed. */
const mountPath = /^TaskTemplate\.ContainerSpec\.Mounts\.\[(.*?)\](?:\.(.*))?$/s

function describeMount(change: Change): string | undefined {
  const [, target = "", field] = mountPath.exec(change.path) ?? []
  if (target.startsWith(`${anchorFolder}/`)) return undefined
  const [from, to] = [change.before, change.after].map((value) => volumeIn(field, value))
  // A copy of shipped files that becomes writable does not count as another volume.
  const becomesShared = field?.endsWith(sharedPathLabel) && !(from && to)
  if (from !== to && !becomesShared) return `volume at ${target}: ${from ?? "none"} -> ${to ?? "none"}`
  if (field?.endsWith(filesLabel)) return `files at ${target} changed`
  return `mount at ${target} ${field ? "changed" : verbOf(change)}`
}

/** What the value of a mount, or of one of its fields, says about its volume. */
function volumeIn(field: string | undefined, value: unknown): string | undefined {
  const text = typeof value === "string" ? value : undefined
  if (field === "Source" || field?.endsWith(sharedPathLabel)) return text
  if (field === "VolumeOptions" || field === "VolumeOptions.Subpath")
    return `subpath ${text ?? Object(value).Subpath ?? "."}`
  if (field !== undefined || value === undefined) return undefined
  const { kind, volume } = useOf(Object(value))
  return kind === "anonymous" ? "an anonymous volume" : volume
}

/** The compose keys of fields whose names differ. */
const keys: Readonly<Record<string, string>> = {
  Args: "command",
  Command: "entrypoint",
  Dir: "working_dir",
  EndpointSpec: "ports",
  Hosts: "extra_hosts",
  LogDriver: "logging",
  DNSConfig: "dns",
  CapabilityAdd: "cap_add",
  CapabilityDrop: "cap_drop",
}

/** Labels that carry compose keys. */
const carried: Readonly<Record<string, string>> = {
  [`Labels.${containerLabel.name}`]: "container options",
  [`Labels.${hooksLabel.name}`]: "hooks",
  [`Labels.${mayFinishLabel}`]: "restart_policy",
}

function describeSetting(change: Change): string {
  const setting = carried[fieldOf(change)]
  if (setting) return `${setting} changed`

  const [field = "", ...rest] = fieldOf(change).split(".")
  if (field === "Labels" && rest.length > 0) return `label ${rest.join(".")} ${verbOf(change)}`
  const key = keys[field] ?? field.replace(/(?<=[a-z])(?=[A-Z])/g, "_").toLowerCase()
  return `${key} ${rest.length > 0 ? "changed" : verbOf(change)}`
}
