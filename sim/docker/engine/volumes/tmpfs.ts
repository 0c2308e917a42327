import type { Mount } from "../../../../core/model/container-spec.ts"
import { pairOf } from "../options.ts"
import { sizeOf } from "../size.ts"

/** HostConfig.Tmpfs as mounts. */
export const tmpfsMounts = (paths: Readonly<Record<string, unknown>> = {}): ReadonlyArray<Mount> =>
  Object.entries(paths).map(([Target, options]) => {
    const words = new Map(String(options).split(",").map(pairOf))
    const mode = words.get("mode")
    const size = words.get("size")
    const TmpfsOptions = {
      ...(mode && { Mode: Number.parseInt(mode, 8) }),
      ...(size && { SizeBytes: sizeOf(size) }),
    }
    return { Type: "tmpfs", Target, TmpfsOptions, ReadOnly: words.has("ro") }
  })
