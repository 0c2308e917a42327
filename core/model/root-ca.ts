import * as Schema from "effect/Schema"

/** Join tokens: "SWMTKN-1-<digest of the root certificate>-<secret>". */
export const JoinTokens = Schema.Struct({ Worker: Schema.String, Manager: Schema.String })
export interface JoinTokens extends Schema.Schema.Type<typeof JoinTokens> {}

/** A root CA: certificate and key, both PEM. The Engine API shows only the certificate. */
export const RootCa = Schema.Struct({
  CACert: Schema.String,
  CAKey: Schema.String,
  /** SHA-256 of CACert, hexadecimal; in base 36 it is the middle part of join tokens. */
  Digest: Schema.String,
  /** DER of the certificate's subject and public key, in base 64, for CertIssuerSubject and CertIssuerPublicKey. */
  Subject: Schema.String,
  PublicKey: Schema.String,
  /** This root's key signed by the previous root, in PEM, for nodes that trust only the previous root. */
  CrossSigned: Schema.optionalKey(Schema.String),
})
export interface RootCa extends Schema.Schema.Type<typeof RootCa> {}

/** A root rotation in progress: the next root CA, and its join tokens. */
export const RootRotation = Schema.Struct({ Root: RootCa, JoinTokens })
export interface RootRotation extends Schema.Schema.Type<typeof RootRotation> {}
