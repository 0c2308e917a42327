import type { DryRunLine } from "../../cli/watch/dry-run.ts"
import * as api from "../../client/api/index.ts"
import type { Engine, Query } from "../../client/engine-client.ts"

/** A request that would change a real cluster, and its dry run. */
export interface Question {
  readonly title: string
  readonly lines: ReadonlyArray<DryRunLine>
}

export const isOn = (value: unknown): boolean => /^(1|true)$/.test(String(value))

/** What a prune removes, by the first part of its path. */
const pruned = new Map([
  ["containers", "stopped containers"],
  ["images", "unused images"],
  ["volumes", "unused volumes"],
  ["networks", "unused networks"],
  ["build", "unused build cache"],
])

/** The question for a prune. Undefined for any other request. */
export function pruneQuestion(path: string, { filters }: Query): Question | undefined {
  const kind = /^\/(\w+)\/prune$/.exec(path)?.[1] ?? ""
  const objects = pruned.get(kind)
  if (objects === undefined) return undefined
  const where = kind === "networks" ? "of the swarm, and of" : "on"
  const lines = [{ warning: `this deletes the ${objects} ${where} the manager that answers.` }]
  return { title: `Remove ${objects}?`, lines: filters && filters !== "{}" ? [...lines, `Filters: ${filters}`] : lines }
}

/** The settings of a spec by their paths, such as "Raft.SnapshotInterval". */
function* settingsOf(value: unknown, path = ""): Generator<readonly [string, string]> {
  if (typeof value !== "object" || Array.isArray(value)) yield [path, JSON.stringify(value)]
  else for (const [key, one] of Object.entries(value ?? {})) yield* settingsOf(one, path ? `${path}.${key}` : key)
}

/** The question for `POST /swarm/update`: what it rotates or switches, and the other settings that it changes. */
export async function swarmQuestion(engine: Engine, query: Query, spec: unknown): Promise<Question> {
  const [before, after] = [new Map(settingsOf((await api.inspectSwarm(engine)).Spec)), new Map(settingsOf(spec))]
  const changed = [...new Set([...before.keys(), ...after.keys()])].filter(
    (path) => (after.get(path) ?? '""') !== (before.get(path) ?? '""'),
  )
  const isRotation = (path: string): boolean => /^CAConfig\.(Signing|ForceRotate)/.test(path)
  const autolock = "EncryptionConfig.AutoLockManagers"
  const [locked, locks] = [isOn(before.get(autolock)), isOn(after.get(autolock))]
  const effects: ReadonlyArray<readonly [applies: boolean, title: string, warning: string]> = [
    [isOn(query.rotateWorkerToken), "Replace the join token for workers?", "no worker can join with the old token."],
    [isOn(query.rotateManagerToken), "Replace the join token for managers?", "no manager can join with the old token."],
    [isOn(query.rotateManagerUnlockKey), "Replace the unlock key?", "managers need the new key after a restart."],
    [locks && !locked, "Turn autolock on?", "a manager that restarts stays locked until it gets the unlock key."],
    [locked && !locks, "Turn autolock off?", "managers keep the key of their data on their own disks."],
    [changed.some(isRotation), "Rotate the root CA?", "all nodes get new certificates, and the join tokens change."],
  ]
  const applying = effects.filter(([applies]) => applies)
  const settings = changed
    .filter((path) => !isRotation(path) && path !== autolock)
    .map((path) => `${path}: ${before.get(path) ?? "unset"} → ${after.get(path) ?? "unset"}`)
  const lines = [...applying.map(([, , warning]) => ({ warning })), ...settings]
  return {
    title: applying[0]?.[1] ?? "Change the swarm's settings?",
    lines: lines.length > 0 ? lines : ["Nothing would change."],
  }
}
