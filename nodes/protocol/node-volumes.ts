import type { Labels } from "../../core/model/common.ts"
import { stackNameOf } from "../../core/model/stack.ts"

/** A volume of one node's engine. */
export interface NodeVolume {
  readonly Name: string
  /** The stack or compose project that has created the volume. */
  readonly Stack?: string
}

export function nodeVolume(volume: { readonly Name: string; readonly Labels?: Labels | null }): NodeVolume {
  const Stack = stackNameOf(volume) ?? volume.Labels?.["com.docker.compose.project"]
  return { Name: volume.Name, ...(Stack && { Stack }) }
}

/** What a node has in a volume at this moment. */
export interface VolumeContent {
  /** Whether the volume is empty. Also false if the node cannot see the files, or has no such volume. */
  readonly IsEmpty: boolean
  /** Whether a running container can write to the volume. */
  readonly HasWriter: boolean
}
