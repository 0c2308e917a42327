import type { PassProgress } from "../../engine/volumes.ts"
import type { ReceiverOptions } from "./receiver.ts"
import type { PassOptions, PassResult, SenderOptions } from "./sender.ts"

/** The descriptor on which a copier's process has its stream to the other node. */
export const streamDescriptor = 3

/** A request from the daemon to a copier's process. */
export type CopierRequest =
  | { readonly type: "receive"; readonly options: ReceiverOptions }
  /** Sends one pass to the other node. `options` are the same in every pass. */
  | { readonly type: "pass"; readonly options: SenderOptions; readonly pass: PassOptions }
  /** Copies one pass within this host, so the process does not use its stream. `to` is an incoming folder. */
  | { readonly type: "local pass"; readonly from: string; readonly to: string; readonly pass: PassOptions }

export type CopierReply =
  | { readonly type: "progress"; readonly progress: PassProgress }
  | ({ readonly type: "passed" } & PassResult)
  | { readonly type: "sealed"; readonly digest: string }
  /**
   * The last reply, after an error or the process's exit. `isLost` means that the stream to the other node has broken.
   */
  | { readonly type: "failed"; readonly error: string; readonly isLost: boolean; readonly isPermanent?: boolean }
