import { escapeSequence } from "../../core/escape-sequence.ts"
import { detail_max, type Incident } from "../../core/model/history.ts"
import { hooksOf } from "../../core/model/labels/values/hooks.ts"
import { secretsInCommands } from "../../core/redaction/commands.ts"
import { secretArgumentsIn } from "../../core/redaction/flags.ts"
import { hideSecrets } from "../../core/redaction/hide.ts"
import { masked } from "../../core/redaction/mask.ts"
import { randomPartsOf } from "../../core/redaction/random-parts.ts"
import { Redactor } from "../../core/redaction/redactor.ts"
import { settingOf } from "../../core/redaction/settings.ts"
import { valuesOfSecret, valuesOfSetting } from "../../core/redaction/values.ts"
import { shortened } from "../../core/shown-text.ts"
import type { FailedCheck } from "../engine/engine.ts"
import type { Assignment } from "../protocol/dispatcher.ts"

/** The parts of an assignment that can contain secrets. */
export type Secrets = Pick<Assignment, "spec" | "secrets">

/**
 * A failure with what a health check or the engine printed, on one line. A program may print its password, and the
 * history keeps this text, so the task's secrets are removed before it leaves the node.
 */
export function failureWithDetail(type: Incident["Type"], text: string, assignment: Secrets | undefined): Incident {
  const line = withoutSecrets(text, assignment)
    .replace(/\p{Surrogate}/gu, "\ufffd")
    .replace(/\s+/g, " ")
    .trim()
  return line === "" ? { Type: type } : { Type: type, Detail: shortened(line, detail_max) }
}

/** The failure of a health check, with its output and exit code. The code is all that a silent `curl -fs` leaves. */
export function failureOfCheck({ exitCode, output }: FailedCheck, assignment: Secrets | undefined): Incident {
  const { Type, Detail = "no output" } = failureWithDetail("unhealthy", output, assignment)
  const code = exitCode > 0 ? ` (exit code ${exitCode})` : ""
  return { Type, Detail: shortened(Detail, detail_max - code.length) + code }
}

/**
 * A program's output without the task's secrets, and without what the text itself shows to be secret. Escape sequences
 * are removed after the known secrets, because a broken one can swallow a secret's first letter.
 */
export const withoutSecrets = (text: string, assignment: Secrets | undefined): string =>
  hideSecrets(hideSecrets(text, { values: secretsOf(assignment) }).replace(new RegExp(escapeSequence, "g"), ""))

/**
 * Removes secrets from an engine's error, which may quote the command, or the options of a volume or log driver. The
 * command's count only where the text shows them to be secret: hiding `--requirepass redis` everywhere would hide the
 * name of the image.
 */
export function engineErrorWithoutSecrets(error: string, assignment: Secrets | undefined): string {
  const ofCommands = new Redactor(secretsInCommands(assignment?.spec))
  const flagged = [...secretArgumentsIn(error)].filter(({ start, end }) => {
    const word = error.slice(start, end)
    return ofCommands.redact(word) !== word
  })
  return hideSecrets(masked(error, flagged), { values: driverSecretsOf(assignment) })
}

function* driverSecretsOf(assignment: Secrets | undefined): Generator<string> {
  const { ContainerSpec, LogDriver } = assignment?.spec ?? {}
  const drivers = [LogDriver, ...(ContainerSpec?.Mounts ?? []).map(({ VolumeOptions }) => VolumeOptions?.DriverConfig)]
  for (const [name, value] of drivers.flatMap((driver) => Object.entries(driver?.Options ?? {})))
    yield* valuesOfSetting({ name, value })
}

/**
 * The arguments of a health check that has a whole command line in the place of its program, as in
 * `["CMD", "curl -H KEY URL"]`. The engine's error repeats that line, both as it is and with its quotes escaped.
 */
function misplacedCheckArguments(assignment: Secrets | undefined): ReadonlyArray<string> {
  const [kind, program = ""] = assignment?.spec.ContainerSpec?.Healthcheck?.Test ?? []
  const rest = kind === "CMD" ? /\s+(\S.*)/s.exec(program.trim())?.[1] : undefined
  return rest === undefined ? [] : [rest, JSON.stringify(rest).slice(1, -1)]
}

/** The values to hide for a task. */
export function* secretsOf(assignment: Secrets | undefined): Generator<string | Buffer> {
  for (const { spec } of assignment?.secrets ?? []) {
    const file = Buffer.from(spec.Data ?? "", "base64")
    const text = file.toString()
    // A binary secret, such as a random key, is hidden as a whole. One with NUL bytes, such as a keystore, is not
    // searched for settings.
    const isUtf8 = !text.includes("\ufffd")
    if (!isUtf8) yield file
    if (isUtf8 || !text.includes("\0")) yield* valuesOfSecret(text)
  }

  const { PreStart = [], PostStart = [], PreStop = [] } = hooksOf(assignment?.spec)
  const processes = [assignment?.spec.ContainerSpec, ...PreStart, ...PostStart, ...PreStop]
  for (const variable of processes.flatMap((process) => process?.Env ?? [])) {
    const setting = settingOf(variable)
    yield* valuesOfSetting(setting)
    yield* randomPartsOf(setting.value)
  }

  yield* secretsInCommands(assignment?.spec)
  yield* misplacedCheckArguments(assignment)
  yield* driverSecretsOf(assignment)
}
