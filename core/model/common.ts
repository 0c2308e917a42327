import { always, struct, type TypeOf, text, texts, uint64 } from "../go/json/types.ts"

/** Labels or driver options. */
export type Labels = TypeOf<typeof texts>

/** Version of an object, which grows with every write. Updates must name the version that they change. */
export const Version = struct("swarm.Version", { Index: always(uint64) })
export interface Version extends TypeOf<typeof Version> {}

/** Fields of every object. Times are RFC 3339. */
export const meta = {
  ID: always(text),
  Version: always(Version),
  CreatedAt: always(text),
  UpdatedAt: always(text),
}

export interface Meta {
  readonly ID: string
  readonly Version: Version
  readonly CreatedAt: string
  readonly UpdatedAt: string
}

/** The type of a plugin's name and options. `from` is the Go package that declares it. */
export const driver = (from: "swarm" | "mount") => struct(`${from}.Driver`, { Name: text, Options: texts })

/** A driver and its options: volume, network, log and IPAM drivers. */
export const Driver = driver("swarm")
export interface Driver extends TypeOf<typeof Driver> {}

/**
 * The response to a forwarded request, kept for a while so that the request can be repeated at the next leader without
 * taking effect twice. ID is the request's, Body that of the HTTP response.
 */
export interface RequestRecord extends Meta {
  readonly Body: unknown
}
