import type { GoType } from "../../core/go/json/types.ts"
import type { Decoder } from "../decoder.ts"
import type { Cast } from "../interpolate/casts.ts"
import type { Schema } from "../schema/shapes.ts"
import type { Expand } from "../spec/canonical.ts"
import type { Fill } from "../spec/defaults.ts"
import type { MergeRule } from "../spec/merge.ts"
import type { Resolve } from "../spec/paths.ts"
import type { Identity } from "../spec/unique.ts"

/** How `docker stack` reads a key. It decodes each file, and merges the results. */
export interface StackSyntax<S> {
  /** The key's JSON Schema in format 3.minor, or undefined if that format lacks the key. */
  readonly schema: (minor: number) => Schema | undefined
  readonly cast?: Cast
  /** Decodes the value. If undefined, the value is checked and then dropped. */
  readonly decode: Decoder<S> | undefined
  /** Merges the values of two files. By default, the later one wins. */
  merge?(base: S, over: S): S
}

/** How `docker compose` reads a key, in the order of its passes. It merges the files' trees, and decodes the result. */
export interface SpecSyntax<P> {
  readonly cast?: Cast
  /**
   * Merges the values of two files. By default, mappings are merged by key, lists are appended, and other values are
   * replaced.
   */
  readonly merge?: MergeRule
  readonly unique?: Identity
  readonly schema: Schema
  readonly expand?: Expand
  readonly fill?: Fill
  readonly path?: Resolve
  readonly decode: Decoder<P> | undefined
}

/** The command that runs a file: `stack deploy`, the same with `--compat spec`, or `compose up`. */
export type Runner = "stack" | "spec" | "compose"

/** The member of an Engine API type that a key sets. */
export interface Target<S> {
  readonly type: GoType<unknown>
  readonly member: string
  /** Converts the value. By default, the conversion follows from the member's type. */
  convert?(value: S): unknown
}

export interface Attributes<S, P> {
  readonly stack?: StackSyntax<S> | undefined
  readonly spec?: SpecSyntax<P> | undefined
  /** The nested keys by name. `*` stands for any name, and `[]` for the items of a list. */
  readonly inner?: Table
  /** Converts a project's value to a stack's. Without this, a stack that is made from a project lacks the key. */
  toStack?(value: P): S | undefined
  readonly target?: Target<S>
  readonly ignored?: { readonly [R in Runner]?: "warning" | "silent" }
  /** Docker's advice for a key that stops `docker stack`. */
  readonly forbidden?: string
  /** Docker's advice for a key that a stack ignores as outdated. */
  readonly deprecated?: string
}

export type AnyKey = Key<unknown, unknown>

/** The keys of an object, in the order in which `config` prints them. */
export type Table = Readonly<Record<string, AnyKey>>

export type InStack<K extends AnyKey> = K["types"]["stack"]
export type InProject<K extends AnyKey> = K["types"]["project"]

/**
 * Everything that is known about one key of a compose file. S is the type of its value in a stack and P in a project,
 * or `never` where the key does not exist. Each method returns a changed copy of the key.
 */
export class Key<out S, out P> {
  declare readonly types: { readonly stack: S; readonly project: P }
  readonly attributes: Attributes<S, P>

  constructor(attributes: Attributes<S, P>) {
    this.attributes = attributes
  }

  with(more: Attributes<S, P>): Key<S, P> {
    return new Key({ ...this.attributes, ...more })
  }

  stack(more: Partial<StackSyntax<S>>): Key<S, P> {
    const { stack } = this.attributes
    return this.with({ stack: stack && { ...stack, ...more } })
  }

  spec(more: Partial<SpecSyntax<P>>): Key<S, P> {
    const { spec } = this.attributes
    return this.with({ spec: spec && { ...spec, ...more } })
  }

  /** Changes the schema of stack files. */
  stackSchema(change: (schema: Schema, minor: number) => Schema | undefined): Key<S, P> {
    return this.stack({
      schema: (minor) => {
        const schema = this.attributes.stack?.schema(minor)
        return schema && change(schema, minor)
      },
    })
  }

  /** Changes the schema of the Compose Specification. */
  specSchema(change: (schema: Schema) => Schema): Key<S, P> {
    return this.spec({ schema: change(this.attributes.spec?.schema ?? {}) })
  }

  /** Changes both schemas. */
  schema(change: (schema: Schema) => Schema): Key<S, P> {
    return this.stackSchema(change).specSchema(change)
  }

  /** Casts the text after interpolation, in both dialects. */
  cast(cast: Cast): Key<S, P> {
    return this.stack({ cast }).spec({ cast })
  }

  /**
   * Marks a key that stack files have from format 3.`first` on. With "spec", no stack file has it, but a stack that is
   * made from a project does.
   */
  since(first: number | "spec"): Key<S, P> {
    if (first === "spec") return this.with({ stack: undefined })
    return this.stackSchema((schema, minor) => (minor >= first ? schema : undefined))
  }

  /** Marks a key that only projects have. */
  specOnly(): Key<never, P> {
    const { stack: _stack, toStack: _toStack, ...rest } = this.attributes
    return new Key<never, P>(rest)
  }

  /** Marks a key that only stack files have. */
  stackOnly(): Key<S, never> {
    const { spec: _spec, ...rest } = this.attributes
    return new Key<S, never>(rest)
  }

  ignored(by: NonNullable<Attributes<S, P>["ignored"]>): Key<S, P> {
    return this.with({ ignored: { ...this.attributes.ignored, ...by } })
  }

  /** Marks a key that a swarm does not support. A deploy warns about it. */
  unsupported(): Key<S, P> {
    return this.ignored({ stack: "warning", spec: "warning" })
  }

  /**
   * Marks a key that a plain stack ignores with a warning, and that a project's stack carries in a label: see
   * convert/project/.
   */
  carried(): Key<S, P> {
    return this.ignored({ stack: "warning" })
  }

  /** Marks a key that only projects have, and that a swarm does not support. */
  composeOnly(): Key<never, P> {
    return this.specOnly().unsupported()
  }

  /** Marks a key that has no effect in `compose up`. */
  noEffectInCompose(): Key<S, P> {
    return this.ignored({ compose: "silent" })
  }

  /** Changes what `toStack` makes of a project's value. */
  converted(change: (usual: S, value: P) => S | undefined): Key<S, P> {
    return this.with({
      toStack: (value) => {
        const usual = this.attributes.toStack?.(value)
        return usual === undefined ? undefined : change(usual, value)
      },
    })
  }

  /** Names the member of an API type that the key sets when a stack is deployed. */
  to<A, K extends keyof A & string>(type: GoType<A>, member: K, convert?: (value: S) => A[K] | undefined): Key<S, P> {
    return this.with({ target: { type, member, ...(convert && { convert }) } })
  }
}
