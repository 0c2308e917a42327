import { limits } from "../../../../core/limits.ts"
import type { SimulatedContainer } from "./container.ts"

/** The bytes of a size such as "10m" or "512kb", in powers of 1,000. NaN if it is not a size. */
function bytesOf(size: string): number {
  const [, number, unit = ""] = /^(\d+(?:\.\d+)?) ?([kmgtp]?)i?b?$/i.exec(size) ?? []
  return Number(number) * 1_000 ** (unit === "" ? 0 : "kmgtp".indexOf(unit.toLowerCase()) + 1)
}

function rotationOf({ Request }: SimulatedContainer): { readonly size?: string; readonly files?: string } {
  const { Name = "", Options: { "max-size": size, "max-file": files } = {} } = Request.spec.LogDriver ?? {}
  return /^(|json-file|local)$/.test(Name) ? { ...(size && { size }), ...(files && { files }) } : {}
}

/**
 * How many bytes a container's log keeps. `max-size` and `max-file` can only lower that, and only for a standalone
 * container.
 */
export function logLimit(container: SimulatedContainer | undefined): number {
  if (container?.Settings === undefined) return limits.simulatedTaskLogBytes
  if (container.Request.spec.LogDriver === undefined) return limits.simulatedLogBytes
  const { size = "", files = container.Request.spec.LogDriver.Name === "local" ? 5 : 1 } = rotationOf(container)
  return Math.min(limits.simulatedLogBytes, bytesOf(size) * Number(files) || limits.simulatedLogBytes)
}

/** Why a container cannot start with its log options, in the engine's words. */
export function logLimitError(container: SimulatedContainer): string | undefined {
  const { size = "1", files = "1" } = rotationOf(container)
  const why = Number.isNaN(bytesOf(size))
    ? `invalid size: '${size}'`
    : Number(files) < 1 && "max-file cannot be less than 1"
  return why ? `failed to create task for container: failed to initialize logging driver: ${why}` : undefined
}
