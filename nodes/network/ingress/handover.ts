import * as Schema from "effect/Schema"

const Port = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 65_535 }))

/**
 * A port on its way between another owner on this host and the cluster. The kernel's rules for published ports come before the engine's and concern only new
 * connections, so a port changes sides in one instant, and what is open stays where it is.
 */
export const PortHandover = Schema.Struct({
  protocol: Schema.Literals(["tcp", "udp"]),
  port: Port,
  /** The published port whose tasks get new connections, whoever listens. Absent: the other owner gets them. */
  to: Schema.optionalKey(Port),
  /** The daemon listens as soon as the other owner lets go. Otherwise it leaves the socket to that one. */
  listen: Schema.optionalKey(Schema.Boolean),
})
export type PortHandover = typeof PortHandover.Type
