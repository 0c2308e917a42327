import { createHash } from "node:crypto"
import { createServer } from "node:net"
import * as Schema from "effect/Schema"
import { messageOf } from "../../core/thrown.ts"
import { drydockVersion } from "../../core/version.ts"
import { readPrivateFile, removePrivateFile, writePrivateFile } from "../../nodes/daemon/files/private-file.ts"
import { CliError } from "../errors.ts"
import { MoveRecords, ProjectMigration, SwarmMigration } from "./plan.ts"
import type { Progress } from "./run-steps.ts"

/**
 * The version of the journal's format. `done` counts the steps that follow from the plan, so a change of the steps
 * needs a new version.
 */
const format = 2
const schema = Schema.Struct({
  format: Schema.Literal(format),
  release: Schema.String,
  done: Schema.Int.check(Schema.isGreaterThanOrEqualTo(0)),
  /** Whether a step has begun that cannot be undone. */
  isFinishing: Schema.Boolean,
  /** The options and files from which the plan was made. */
  choices: Schema.Array(Schema.String),
  plan: Schema.Union([SwarmMigration, ProjectMigration]),
  /** What the old swarm had when each part of it moved. Absent in journals of 0.3.0. */
  records: Schema.optionalKey(MoveRecords),
})

const isOfFormat1 = Schema.is(Schema.Struct({ ...schema.fields, format: Schema.Literal(1) }))

const migrations = {
  /** Upgrades format 1. Format 2 adds a step to a swarm's migration, before those that cannot be undone. */
  1: (content: object): object =>
    isOfFormat1(content)
      ? { ...content, format: 2, done: content.done + Number(content.isFinishing && content.plan.kind === "swarm") }
      : content,
}

/** A migration's plan and progress, in a file that holds nothing secret. */
export class Journal implements Progress {
  readonly path: string
  readonly plan: SwarmMigration | ProjectMigration
  readonly choices: ReadonlyArray<string>
  done = 0
  isFinishing = false
  records: MoveRecords = { digests: {}, slots: {} }

  constructor(path: string, plan: Journal["plan"], choices: ReadonlyArray<string>) {
    this.choices = choices
    this.path = path
    this.plan = plan
  }

  static open(path: string): Journal | undefined {
    const found = orRefuse(() =>
      readPrivateFile(
        path,
        { format, schema, migrations },
        "docs/guides/migrating.md explains how to continue without it",
      ),
    )
    if (found === undefined) return undefined
    const journal = new Journal(path, found.plan, found.choices)
    journal.done = found.done
    journal.isFinishing = found.isFinishing
    journal.records = found.records ?? journal.records
    return journal
  }

  amend(records: MoveRecords): void {
    this.records = records
    this.record(this.done)
  }

  record(done: number): void {
    const content = {
      format,
      release: drydockVersion,
      done,
      isFinishing: this.isFinishing,
      choices: this.choices,
      plan: this.plan,
      records: this.records,
    }
    orRefuse(() => writePrivateFile(this.path, `${JSON.stringify(content, undefined, 2)}\n`))
    this.done = done
  }

  remove(): void {
    removePrivateFile(this.path)
  }
}

function orRefuse<A>(act: () => A): A {
  try {
    return act()
  } catch (error) {
    throw new CliError(messageOf(error))
  }
}

/**
 * Runs `act` while no other process can use the journal. The lock is an abstract socket, which closes however its
 * process ends. Only Linux has those.
 */
export async function exclusively(path: string, act: () => Promise<void>): Promise<void> {
  if (process.platform !== "linux") return await act()
  const lock = createServer((socket) => socket.destroy())
  await new Promise<void>((resolve, reject) => {
    lock.on("error", ({ code, message }: NodeJS.ErrnoException) => {
      const isTaken = code === "EADDRINUSE"
      reject(new CliError(isTaken ? `another 'drydock migrate' is using ${path}` : `cannot lock ${path}: ${message}`))
    })
    lock.listen(`\0drydock-migrate-${createHash("sha256").update(path).digest("hex")}`, resolve)
  })
  try {
    await act()
  } finally {
    lock.close()
  }
}
