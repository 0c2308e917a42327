import type { Millis } from "../../core/instant.ts"
import type { DiskFaults } from "../world/host-conditions.ts"
import { type ClusterRows, cleanStopIn, draw, nth, type OnHost, undoWhere } from "./cluster-row.ts"
import { type Field, flag, host, isRecord, manager, millis, number, oneOf, signedMillis, someOf } from "./fields.ts"
import type { NoArguments } from "./row.ts"

const diskNames = ["slow", "full", "torn", "good"] as const
type DiskName = (typeof diskNames)[number]

/** The faults of hosts: their power, daemons, clocks, disks and CPUs. */
export interface HostActions {
  crash: OnHost
  start: OnHost
  stop: OnHost
  "shut-down": OnHost
  freeze: OnHost
  "kill-daemon": OnHost
  thaw: OnHost
  clock: OnHost & { readonly step_ms: Millis }
  disk: OnHost & { readonly fault: DiskName | DiskFaults }
  cpu: OnHost & { readonly work_us: number }
  transfer: NoArguments
}

const disks: Readonly<Record<DiskName, DiskFaults>> = {
  slow: { fsync_ms: 400 },
  full: { full: true },
  torn: { torn: true, fsync_ms: 20 },
  good: {},
}

const diskFault: Field = {
  check: (value, ...rest) =>
    (isRecord(value) ? someOf({ fsync_ms: millis, full: flag, torn: flag }) : oneOf(diskNames)).check(value, ...rest),
}

const clockSteps = [20_000, -20_000, 3_600_000]

export const hostRows: ClusterRows<HostActions> = {
  crash: {
    fields: { host },
    kind: "crash",
    weight: 3,
    apply: ({ host }) => [{ type: "crash", host }],
    // This undo also starts the hosts that were stopped.
    undo: undoWhere(
      ({ running }) => !running,
      (host) => ({ type: "start", host }),
    ),
    draws: { crash: draw("machines", 1, ({ host }) => ({ do: "crash", host })) },
    ending: ({ host }) => ({ do: "start", host }),
  },
  start: {
    fields: { host },
    kind: "crash",
    weight: 0,
    apply: ({ host }) => [{ type: "start", host }],
    draws: { start: draw("machines", 3, ({ host }) => ({ do: "start", host })) },
  },
  stop: {
    fields: { host },
    kind: "crash",
    apply: ({ host }, world) => [{ type: "stop", host, ...cleanStopIn(world) }],
    draws: { stop: draw("machines", 1, ({ host }) => ({ do: "stop", host })) },
    ending: ({ host }) => ({ do: "start", host }),
  },
  "shut-down": {
    fields: { host },
    apply: ({ host }, world) => [{ type: "shut-down", host, ...cleanStopIn(world) }],
    // Plans add this step by a rule of their own: see `withShutdowns`.
    draws: { "shut down": draw("machines", 0, ({ host }) => ({ do: "shut-down", host })) },
    ending: ({ host }) => ({ do: "start", host }),
  },
  freeze: {
    fields: { host },
    kind: "freeze",
    apply: ({ host }) => [{ type: "freeze", host }],
    undo: undoWhere(
      ({ conditions }) => conditions.isFrozen,
      (host) => ({ type: "thaw", host }),
    ),
    draws: { freeze: draw("conditions", 2, ({ host }) => ({ do: "freeze", host })) },
    ending: ({ host }) => ({ do: "thaw", host }),
  },
  // This row needs no undo, because the undo of "freeze" also ends this fault.
  "kill-daemon": {
    fields: { host },
    apply: ({ host }) => [{ type: "freeze", host, isKilled: true }],
    ending: ({ host }) => ({ do: "thaw", host }),
  },
  thaw: {
    fields: { host },
    kind: "freeze",
    weight: 0,
    apply: ({ host }) => [{ type: "thaw", host }],
    draws: {
      thaw: draw("conditions", 3, ({ world, n }) => {
        const frozen = nth(
          world.hosts.filter(({ conditions }) => conditions.isFrozen),
          n,
        )
        return frozen && { do: "thaw", host: frozen.name }
      }),
    },
  },
  // A clock step has no undo: setting the clock right would be another step, and so another fault.
  clock: {
    fields: { host, step_ms: signedMillis },
    kind: "clock",
    samples: { step_ms: clockSteps },
    apply: ({ host, step_ms }) => [{ type: "clock", host, step_ms }],
    draws: { clock: draw("conditions", 3, ({ host, m }) => ({ do: "clock", host, step_ms: nth(clockSteps, m) ?? 0 })) },
  },
  disk: {
    fields: { host: manager, fault: diskFault },
    kind: "disk",
    weight: 2,
    samples: { fault: diskNames },
    apply: ({ host, fault }) => [{ type: "disk", host, ...(typeof fault === "string" ? disks[fault] : fault) }],
    undo: undoWhere(
      ({ conditions }) => Object.keys(conditions.disk).length > 0,
      (host) => ({ type: "disk", host }),
    ),
    draws: {
      disk: draw("conditions", 3, ({ world, n, m }) => {
        const chosen = nth(world.managers, n)
        return chosen && { do: "disk", host: chosen.name, fault: nth(diskNames, m) ?? "good" }
      }),
    },
    ending: ({ host }) => ({ do: "disk", host, fault: "good" }),
  },
  cpu: {
    fields: { host, work_us: number("microseconds", 0) },
    apply: ({ host, work_us }) => [{ type: "cpu", host, work_us }],
    undo: undoWhere(
      ({ conditions }) => conditions.work_us > 0,
      (host) => ({ type: "cpu", host, work_us: 0 }),
    ),
  },
  transfer: {
    fields: {},
    kind: "transfer",
    weight: 3,
    apply(_, world) {
      const leader = world.leader()
      return leader ? [{ type: "transfer-leadership", host: leader.name }] : { skipped: "no manager leads" }
    },
    draws: { transfer: draw("conditions", 1, () => ({ do: "transfer" })) },
  },
}
