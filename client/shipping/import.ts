import type { Platform } from "../../core/model/node.ts"
import type { ImportRequest } from "../../nodes/protocol/shipping.ts"
import { CliError, ConnectionError, isNotFound } from "../errors.ts"
import { objectsOf } from "../stream.ts"
import { type ShipOptions, type ShipProgress, type Shipped, shipImage } from "./ship.ts"
import { retrying } from "./upload.ts"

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

  const request = async (): Promise<Shipped> => {
    let shipped: Shipped | undefined
    const response = manager.stream("/drydock/images/import", { method: "POST", body, signal })
    for await (const message of objectsOf<ImportMessage>(response)) {
      if ("error" in message) throw new CliError(message.error)
      if ("progress" in message) options.onProgress?.(message.progress)
      if ("shipped" in message) shipped = message.shipped
    }
    signal.throwIfAborted()
    if (shipped === undefined) throw new ConnectionError("it stopped reading the image")
    return shipped
  }

  try {
    return await request()
  } catch (error) {
    // Simulated managers lack the route.
    if (isNotFound(error)) return shipImage(manager, reference, options)
    if (!(error instanceof ConnectionError)) throw error
  }

  // The link may have dropped, or the daemon restarts. No other manager's engine has the image.
  return retrying(signal, request).catch((error: unknown) => {
    if (!(error instanceof ConnectionError)) throw error
    throw new ConnectionError(`lost the manager that has the image of ${name}: ${error.fact}`, ". Deploy again")
  })
}
