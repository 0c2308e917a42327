import * as Schema from "effect/Schema"

const Port = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 65_535 }))

/**
 * A port that is being handed over between another owner on this host and the cluster. The kernel's rules for published
 * ports precede the engine's and affect only new connections, so the switch is atomic and open connections are kept.
 */
export const PortHandover = Schema.Struct({
  protocol: Schema.Literals(["tcp", "udp"]),
  port: Port,
  /**
   * The published port whose tasks get new connections, whichever process listens. If absent, the other owner gets
   * them.
   */
  to: Schema.optionalKey(Port),
  /** Whether the daemon listens as soon as the other owner releases the port. */
  listen: Schema.optionalKey(Schema.Boolean),
})
export type PortHandover = typeof PortHandover.Type
