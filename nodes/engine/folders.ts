// Builds the report on a host folder, for real and simulated hosts.

import { type FolderFacts, type FolderState, isReportablePath } from "../../core/model/data/folders.ts"
import type { FolderJob, Inspected } from "./volumes.ts"

const foundAs = { missing: "absent", empty: "plain", filled: "plain", unknown: "not-local" } as const

export interface FoundFolder {
  readonly state: FolderState
  readonly facts?: FolderFacts | undefined
  readonly listing?: string | undefined
}

export function inspectedFolder(
  { name, id, path = name }: FolderJob,
  { state, facts, listing }: FoundFolder,
): Inspected {
  const { RealPath = path, ...others } = facts ?? {}
  return {
    type: "inspected",
    name,
    id,
    found: foundAs[state],
    isEmpty: state === "empty",
    containers: [],
    ...(facts && (state === "filled" || state === "empty") && { facts: isReportablePath(RealPath) ? facts : others }),
    ...(listing && { listing }),
  }
}
