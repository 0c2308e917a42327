/** What an awk program is made of. */
export type Expression =
  | { readonly type: "number"; readonly value: number }
  | { readonly type: "string"; readonly value: string }
  | { readonly type: "regex"; readonly source: string }
  | { readonly type: "variable"; readonly name: string }
  | { readonly type: "element"; readonly name: string; readonly keys: ReadonlyArray<Expression> }
  | { readonly type: "field"; readonly index: Expression }
  | { readonly type: "in"; readonly keys: ReadonlyArray<Expression>; readonly name: string }
  | { readonly type: "unary"; readonly operator: string; readonly operand: Expression }
  | { readonly type: "step"; readonly operator: string; readonly target: Expression; readonly prefix: boolean }
  | { readonly type: "binary"; readonly operator: string; readonly left: Expression; readonly right: Expression }
  | { readonly type: "assign"; readonly operator: string; readonly target: Expression; readonly value: Expression }
  | { readonly type: "choice"; readonly test: Expression; readonly yes: Expression; readonly no: Expression }
  | { readonly type: "call"; readonly name: string; readonly args: ReadonlyArray<Expression> }

export type Statement =
  | { readonly type: "expression"; readonly value: Expression }
  | {
      readonly type: "print"
      readonly formatted: boolean
      readonly args: ReadonlyArray<Expression>
      readonly to?: { readonly operator: string; readonly target: Expression }
    }
  | { readonly type: "if"; readonly test: Expression; readonly then: Statement; readonly otherwise?: Statement }
  | {
      readonly type: "loop"
      readonly first: boolean
      readonly test?: Expression
      readonly update?: Statement
      readonly body: Statement
    }
  | { readonly type: "each"; readonly variable: string; readonly array: string; readonly body: Statement }
  | { readonly type: "block"; readonly body: ReadonlyArray<Statement> }
  | { readonly type: "delete"; readonly name: string; readonly keys?: ReadonlyArray<Expression> }
  | { readonly type: "break" | "continue" | "next" }
  | { readonly type: "exit" | "return"; readonly value?: Expression }

export interface Rule {
  /** "BEGIN", "END", or what selects lines: a condition, two for a range, none for all. */
  readonly pattern: "BEGIN" | "END" | ReadonlyArray<Expression>
  /** Undefined: the line is printed. */
  readonly body: Statement | undefined
}

export interface AwkFunction {
  readonly parameters: ReadonlyArray<string>
  readonly body: Statement
}

export interface AwkProgram {
  readonly rules: ReadonlyArray<Rule>
  readonly functions: ReadonlyMap<string, AwkFunction>
}

export class AwkError extends Error {}
