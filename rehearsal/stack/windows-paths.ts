import { isOnDrive, withSlashes } from "../../core/client-path.ts"

/**
 * Converts a Windows path for the simulated hosts, which run Linux: `C:\site` becomes `/C/site`. Other paths stay as
 * they are.
 */
export const onSimulatedHost = (source: string): string =>
  isOnDrive(source) ? `/${withSlashes(source).replace(":", "")}` : source
