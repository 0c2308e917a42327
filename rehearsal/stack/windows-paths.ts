import { isOnDrive, withSlashes } from "../../core/client-path.ts"

/** Simulated hosts run Linux, so `C:\site` is `/C/site` there. Findings judge whether real hosts have a path. */
export const onSimulatedHost = (source: string): string =>
  isOnDrive(source) ? `/${withSlashes(source).replace(":", "")}` : source
