import { isOnDrive, withSlashes } from "../../core/client-path.ts"

/**
 * A path as a simulated host has it. Those run Linux, so `C:\site` becomes `/C/site`. Findings judge whether real hosts
 * have a path.
 */
export const onSimulatedHost = (source: string): string =>
  isOnDrive(source) ? `/${withSlashes(source).replace(":", "")}` : source
