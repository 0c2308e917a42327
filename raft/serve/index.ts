/** Runs a machine of `defineMachine` on SQLite and WebSockets. See docs/guides/state-machines.md. */
export type { SessionLimits } from "../machine/replica.ts"
export type { Members } from "./addresses.ts"
export { type CallOptions, type Connection, type ConnectOptions, connect, type MachineCalls } from "./connect.ts"
export { MachineError, NotAppliedError, OutcomeUnknownError } from "./errors.ts"
export { type MachineServer, type ServeOptions, serve, type TlsOptions } from "./serve.ts"
