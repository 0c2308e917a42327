import type { Platform } from "../../core/model/node.ts"
import type { ImportRequest } from "../../nodes/protocol/shipping.ts"
import { CliError, isNotFound } from "../errors.ts"
import { objectsOf } from "../stream.ts"
import { type ShipOptions, type ShipProgress, type Shipped, shipImage } from "./ship.ts"

/** A line of the response to POST /drydock/images/import. The last one has the result or an error. */
export type ImportMessage =
  | { readonly progress: ShipProgress }
  | { readonly shipped: Shipped }
  | { readonly error: string }

/** Ships an image of the manager's own engine. The manager reads it there, so no layer passes through the client. */
export async function importImage(
  reference: string,
  options: ShipOptions & { readonly platform?: Platform },
): Promise<Shipped> {
  const { manager, stack, name, platform, dryRun = false, signal = new AbortController().signal } = options
  const body: ImportRequest = {
    Image: reference,
    Stack: stack,
    Name: name,
    DryRun: dryRun,
    ...(platform && { Platform: platform }),
  }

  let shipped: Shipped | undefined
  try {
    const response = manager.stream("/drydock/images/import", { method: "POST", body, signal })
    for await (const message of objectsOf<ImportMessage>(response)) {
      if ("error" in message) throw new CliError(message.error)
      if ("progress" in message) options.onProgress?.(message.progress)
      if ("shipped" in message) shipped = message.shipped
    }
  } catch (error) {
    // Managers before 0.7.0 lack the route, and so do simulated ones.
    if (isNotFound(error)) return shipImage(manager, reference, options)
    throw error
  }

  signal.throwIfAborted()
  if (shipped === undefined) throw new CliError(`the manager stopped reading the image of ${name}: deploy again`)
  return shipped
}
