import {
  type Column,
  type ColumnType,
  cast,
  compare,
  type Relation,
  type Row,
  SqlError,
  type SqlSession,
  typeNamed,
  type Value,
} from "./catalog.ts"
import { aggregates, functions } from "./functions.ts"
import type { Tokens } from "./tokens.ts"

/** A compiled expression. It is evaluated on a group of rows, of which only aggregates see more than the first. */
export interface Expression extends Column {
  readonly of: (rows: ReadonlyArray<Row>) => Value
}

export interface ScopeColumn extends Column {
  readonly table: string
}

const make = (type: ColumnType, of: Expression["of"], name = "?column?"): Expression => ({ name, type, of })

export const columnAt = ({ name, type }: Column, at: number): Expression =>
  make(type, ([row]) => row?.[at] ?? null, name)

/** A text takes the type of what it meets, as a literal or a parameter does. */
export const commonType = (a: Column, b: Column): ColumnType =>
  a.type === "text" || (a.type.startsWith("int") && b.type !== "text" && b.type !== "int4") ? b.type : a.type

type Operator = (a: NonNullable<Value>, b: NonNullable<Value>, type: ColumnType) => Value

function divisor(value: Value): number {
  if (Number(value) === 0) throw new SqlError("zero")
  return Number(value)
}

/** Without backtracking beyond the last %, so that no pattern takes long. */
function isLike(text: string, pattern: string): boolean {
  let [at, place, star, mark] = [0, 0, -1, 0]
  while (at < text.length) {
    if (pattern[place] === "%") [star, mark] = [++place, at]
    else if (pattern[place] === "_" || pattern[place] === text[at]) [at, place] = [at + 1, place + 1]
    else if (star < 0) return false
    else [at, place] = [++mark, star]
  }
  return /^%*$/.test(pattern.slice(place))
}

const comparisons: Readonly<Record<string, Operator>> = {
  "=": (...args) => compare(...args) === 0,
  "<>": (...args) => compare(...args) !== 0,
  "!=": (...args) => compare(...args) !== 0,
  "<": (...args) => compare(...args) < 0,
  "<=": (...args) => compare(...args) <= 0,
  ">": (...args) => compare(...args) > 0,
  ">=": (...args) => compare(...args) >= 0,
  like: (a, b) => isLike(String(a), String(b)),
  ilike: (a, b) => isLike(String(a).toLowerCase(), String(b).toLowerCase()),
}

const operators: Readonly<Record<string, Operator>> = {
  ...comparisons,
  "||": (a, b) => `${a}${b}`,
  "+": (a, b) => Number(a) + Number(b),
  "-": (a, b) => Number(a) - Number(b),
  "*": (a, b) => Number(a) * Number(b),
  "/": (a, b, type) => (type.startsWith("int") ? Math.trunc(Number(a) / divisor(b)) : Number(a) / divisor(b)),
  "%": (a, b) => Number(a) % divisor(b),
}

function binary(symbol: string, left: Expression, right: Expression): Expression {
  if (symbol === "and" || symbol === "or") return junction(symbol === "or", [left, right])
  const type = commonType(left, right)
  return make(symbol in comparisons ? "bool" : symbol === "||" ? "text" : type, (rows) => {
    const [a, b] = [left.of(rows), right.of(rows)]
    return a === null || b === null ? null : (operators[symbol]?.(a, b, type) ?? null)
  })
}

/** Three-valued AND and OR. `decisive`: the value of which one is enough. */
const junction = (decisive: boolean, parts: ReadonlyArray<Expression>): Expression =>
  make("bool", (rows) => {
    const values = parts.map(({ of }) => cast(of(rows), "bool"))
    return values.includes(decisive) ? decisive : values.includes(null) ? null : !decisive
  })

const not = (operand: Expression): Expression =>
  binary(
    "=",
    make("bool", () => false),
    operand,
  )

/** Compiles expressions about the rows of some tables, by recursive descent. */
export class ExpressionParser {
  readonly #tokens: Tokens
  readonly #session: SqlSession
  readonly #scope: ReadonlyArray<ScopeColumn>
  readonly #subquery: () => Relation
  hasAggregate = false

  constructor(tokens: Tokens, session: SqlSession, scope: ReadonlyArray<ScopeColumn>, subquery: () => Relation) {
    this.#tokens = tokens
    this.#session = session
    this.#scope = scope
    this.#subquery = subquery
  }

  readonly read = (): Expression => this.#chain(["or"], () => this.#chain(["and"], () => this.#condition()))

  /** An expression without comparisons. */
  readonly operand = (): Expression =>
    this.#chain(["+", "-", "||"], () => this.#chain(["*", "/", "%"], () => this.#factor()))

  /** The test of a clause such as WHERE; without the clause all rows pass. */
  clause(word: string): (rows: ReadonlyArray<Row>) => boolean {
    const condition = this.#tokens.take(word) ? this.read() : undefined
    return (rows) => condition === undefined || Boolean(condition.of(rows))
  }

  #chain(symbols: ReadonlyArray<string>, part: () => Expression): Expression {
    let left = part()
    for (let symbol = this.#tokens.take(...symbols); symbol; symbol = this.#tokens.take(...symbols)) {
      const isExact = symbol === "/" && this.#session.dialect === "mysql" && !this.#session.isSqlite
      left = binary(symbol, isExact ? { ...left, type: "numeric" } : left, part())
    }
    return left
  }

  #condition(): Expression {
    const tokens = this.#tokens
    if (tokens.take("not")) return not(this.#condition())
    const left = this.operand()
    const is = tokens.take("is not", "is")
    if (is === undefined) return tokens.take("not") ? not(this.#comparison(left)) : this.#comparison(left)
    const right = this.operand()
    return make("bool", (rows) => (left.of(rows) === right.of(rows)) === (is === "is"))
  }

  #comparison(left: Expression): Expression {
    const tokens = this.#tokens
    if (tokens.take("in")) {
      const members = tokens.sees("( select") ? this.#selected() : tokens.group(this.read)
      return junction(
        true,
        members.map((member) => binary("=", left, member)),
      )
    }
    if (tokens.take("between")) {
      const from = binary(">=", left, this.operand())
      tokens.expect("and")
      return binary("and", from, binary("<=", left, this.operand()))
    }
    const symbol = tokens.take(...Object.keys(comparisons))
    return symbol ? binary(symbol, left, this.operand()) : left
  }

  /** The first column of a subquery, which does not see the rows around it. */
  #selected(): ReadonlyArray<Expression> {
    this.#tokens.expect("( select")
    const { columns, rows } = this.#subquery()
    this.#tokens.expect(")")
    return rows.map(([value = null]) => make(columns[0]?.type ?? "text", () => value, columns[0]?.name))
  }

  #factor(): Expression {
    if (this.#tokens.take("-"))
      return binary(
        "-",
        make("int4", () => 0),
        this.#factor(),
      )
    let value = this.#literal() ?? this.#primary()
    while (this.#tokens.take("::")) {
      const [{ of, name }, type] = [value, typeNamed(this.#tokens.name())]
      value = make(type, (rows) => cast(of(rows), type), name)
    }
    return value
  }

  #literal(): Expression | undefined {
    const word = this.#tokens.take("null", "true", "false")
    if (word) return word === "null" ? make("text", () => null) : make("bool", () => word === "true")
    const { kind, value = "" } = this.#tokens.next ?? {}
    if (kind !== "text" && !(kind === "symbol" && /^\$?[\d.]*\d$/.test(value))) return undefined
    this.#tokens.at++
    if (kind === "text") return make("text", () => value)
    if (value.startsWith("$")) return make("text", () => this.#session.parameters[Number(value.slice(1)) - 1] ?? null)
    return make(value.includes(".") ? "numeric" : "int4", () => Number(value))
  }

  #primary(): Expression {
    const tokens = this.#tokens
    if (tokens.sees("( select")) return this.#selected()[0] ?? make("text", () => null)
    if (tokens.take("(")) {
      const inner = this.read()
      tokens.expect(")")
      return inner
    }
    if (tokens.take("exists")) {
      const { length } = this.#selected()
      return make("bool", () => length > 0, "exists")
    }
    if (tokens.take("case")) return this.#cases(tokens.sees("when") ? make("bool", () => true) : this.read())
    if (tokens.take("@ @ version")) return this.#call("version")
    tokens.take("pg_catalog .")
    if (!tokens.seesName) throw tokens.error()
    const name = tokens.name()
    if (tokens.take(".")) return this.#column(tokens.name(), name)
    return tokens.sees("(") || /^current_(date|timestamp|user|schema)$/i.test(name)
      ? this.#call(name.toLowerCase())
      : this.#column(name)
  }

  #cases(subject: Expression): Expression {
    const tokens = this.#tokens
    if (!tokens.take("when")) {
      const otherwise = tokens.take("else") ? this.read() : make("text", () => null)
      tokens.expect("end")
      return otherwise
    }
    const condition = binary("=", subject, this.read())
    tokens.expect("then")
    const [value, rest] = [this.read(), this.#cases(subject)]
    return make(
      value.type,
      (rows) => (condition.of(rows) ? value : rest).of(rows),
      rest.name.replace("?column?", "case"),
    )
  }

  #column(name: string, table?: string): Expression {
    const at = this.#scope.findIndex(
      (one) => one.name.toLowerCase() === name.toLowerCase() && (table ?? one.table) === one.table,
    )
    const column = this.#scope[at]
    if (column === undefined) throw new SqlError("noColumn", name)
    return columnAt(column, at)
  }

  #call(name: string): Expression {
    const tokens = this.#tokens
    const [aggregate, aggregateType] = aggregates.get(name) ?? []
    if (aggregate) {
      this.hasAggregate = true
      const isDistinct = tokens.take("( distinct", "(") !== "("
      const { of, type } = tokens.take("*") ? make("int4", () => 1) : this.read()
      tokens.expect(")")
      const valuesOf = (rows: ReadonlyArray<Row>) => rows.map((row) => of([row])).filter((value) => value !== null)
      return make(
        aggregateType ?? type,
        (rows) => aggregate(isDistinct ? [...new Set(valuesOf(rows))] : valuesOf(rows), type),
        name,
      )
    }
    const [run, type] = functions.get(name) ?? []
    if (run === undefined) throw new SqlError("unsupported", `function ${name}`)
    const args = tokens.sees("(") ? tokens.group(this.read) : []
    return make(
      type ?? args[0]?.type ?? "text",
      (rows) =>
        run(
          args.map(({ of }) => of(rows)),
          this.#session,
        ),
      name,
    )
  }
}
