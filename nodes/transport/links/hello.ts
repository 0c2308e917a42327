import { features } from "../../../core/model/features.ts"
import { storeFormat } from "../../../core/store/migrations.ts"
import { drydockVersion } from "../../../core/version.ts"

/**
 * How a process introduces itself to its peers, in the headers of the request that opens a link and of its response.
 */
export interface Hello {
  /** Identifies the process; new after each start. */
  readonly instanceId: string
  /** The release of Drydock that the process runs. */
  readonly release: string
  /**
   * The newest format of the store that the process reads. It matters from release 0.4.0 on. Default: this process's.
   */
  readonly format?: number | undefined
}

const instanceHeader = "x-drydock-instance"
const releaseHeader = "x-drydock-release"
const formatHeader = "x-drydock-format"
/** The name of the instance header in 0.1.0. Nodes that send only this one are of that release. */
const firstInstanceHeader = "x-drydock-life"

/** The releases whose nodes do not send their version. */
export const firstRelease = "0.1.0"
const secondRelease = "0.2.0"

export const helloHeaders = (instanceId: string): Readonly<Record<string, string>> => ({
  [instanceHeader]: instanceId,
  [firstInstanceHeader]: instanceId,
  [releaseHeader]: drydockVersion,
  [formatHeader]: String(storeFormat),
})

/** Reads a peer's hello from headers. Undefined if the peer is not a node. */
export function readHello(headers: Readonly<Record<string, unknown>>): Hello | undefined {
  const { [instanceHeader]: instanceId, [firstInstanceHeader]: first, [releaseHeader]: release } = headers
  // Early builds of 0.4.0 do not send the format's header.
  const format = Math.max(Number.parseInt(String(headers[formatHeader]), 10) || 0, features.history.format)
  if (isInstanceId(instanceId)) return { instanceId, release: isRelease(release) ? release : secondRelease, format }
  return isInstanceId(first) ? { instanceId: first, release: firstRelease } : undefined
}

/** Why there can be no link with a node, according to its headers. Undefined if they do not name its release. */
export function releaseConflict(headers: Readonly<Record<string, unknown>>): string | undefined {
  const release = headers[releaseHeader]
  if (!isRelease(release)) return undefined
  return `it runs Drydock ${release}, this is Drydock ${drydockVersion}, and the two have no protocol in common: upgrade the older one`
}

const isInstanceId = (text: unknown): text is string => typeof text === "string" && /^[0-9a-f]{16}$/.test(text)
const isRelease = (text: unknown): text is string =>
  typeof text === "string" && /^\d{1,5}\.\d{1,5}\.\d{1,5}(-[0-9A-Za-z.-]{1,32})?$/.test(text)
