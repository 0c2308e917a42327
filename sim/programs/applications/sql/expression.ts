import type { Column, ColumnType, Relation, Row, SqlSession, Value } from "./catalog.ts"
import { isNumeric, SqlError } from "./catalog.ts"
import { calculate } from "./decimal.ts"
import { aggregates, functions, postgresFunctions } from "./functions.ts"
import { parseInterval, shiftTime } from "./intervals.ts"
import type { Tokens } from "./tokens.ts"
import { cast, collated, compare, readType, rowKey } from "./values.ts"

/** A compiled expression. It is evaluated on a group of rows, of which only aggregates see more than the first. */
export interface Expression extends Column {
  readonly of: (rows: ReadonlyArray<Row>) => Value
  /** The columns that it reads outside of aggregates. */
  readonly uses?: ReadonlyArray<ScopeColumn>
  /** Its index, if it is nothing but a parameter. */
  readonly parameter?: number
  /** The length of an interval. */
  readonly span_ms?: (rows: ReadonlyArray<Row>) => number | null
}

export interface ScopeColumn extends Column {
  readonly table: string
  /** The primary key of its table. */
  readonly primary?: ReadonlyArray<string> | undefined
}

const make = (type: ColumnType, of: Expression["of"], name = "?column?"): Expression => ({ name, type, of })

const constant = (type: ColumnType, value: Value, name?: string): Expression => make(type, () => value, name)

export const columnAt = (column: ScopeColumn, at: number): Expression => ({
  ...make(column.type, ([row]) => row?.[at] ?? null, column.name),
  uses: [column],
})

/** For the description of a statement: a parameter has the type that it meets first. */
export function inferParameter(
  { parameter }: Expression,
  type: ColumnType | undefined,
  { describing }: SqlSession,
): void {
  if (parameter !== undefined && type && !describing?.has(parameter)) describing?.set(parameter, type)
}

/** A text takes the type of what it meets, as a literal or a parameter does. */
const widening = "text json bool int4 int8 numeric float8 date timestamp timestamptz".split(" ")

export const commonType = (...types: ReadonlyArray<ColumnType>): ColumnType =>
  types.reduce((a, b) => (widening.indexOf(a) < widening.indexOf(b) ? b : a), "text")

/** Without backtracking beyond the last %, so that no pattern takes long. */
function isLike(text: string, given: string): boolean {
  const pattern = given.match(/\\?./gs) ?? []
  let [at, place, star, mark] = [0, 0, -1, 0]
  while (at < text.length) {
    if (pattern[place] === "%") [star, mark] = [++place, at]
    else if (pattern[place] === "_" || pattern[place]?.at(-1) === text[at]) [at, place] = [at + 1, place + 1]
    else if (star < 0) return false
    else [at, place] = [++mark, star]
  }
  return pattern.slice(place).every((one) => one === "%")
}

/** Each with the results of `compare` for which it holds. */
const orders = new Map(Object.entries({ "=": [0], "<>": [-1, 1], "<": [-1], "<=": [-1, 0], ">": [1], ">=": [0, 1] }))

type Operator = readonly [type: ColumnType, run: (a: NonNullable<Value>, b: NonNullable<Value>) => Value]

/** Only for numbers. MySQL's `/` is never the division of integers, and gives NULL for 0. */
function arithmetic(symbol: string, common: ColumnType, session: SqlSession): Operator {
  const isMysql = session.dialect === "mysql"
  if (!isNumeric(common)) throw new SqlError("unsupported", `the operator ${symbol} for ${common}`)
  const type = isMysql && common.startsWith("int") ? (symbol === "/" ? "numeric" : "int8") : common
  const exact = (value: Value): string => String(cast(value, { name: "", type: "numeric" }, session))
  const run: Operator[1] = (a, b) => {
    const isByZero = /[/%]/.test(symbol) && Number(b) === 0
    if (isByZero && !isMysql) throw new SqlError("zero")
    const [x = 0, y = 0] = [a, b].map(Number)
    if (isByZero || type === "float8")
      return isByZero ? null : ({ "+": x + y, "-": x - y, "*": x * y, "/": x / y }[symbol] ?? x % y)
    const name = symbol === "/" && type !== "numeric" ? "div" : symbol
    return cast(calculate(name, exact(a), exact(b), session.dialect), { name: "", type }, session)
  }
  return [type, run]
}

function operatorFor(symbol: string, type: ColumnType, session: SqlSession): Operator {
  if (symbol === "||") return ["text", (a, b) => `${a}${b}`]
  const plain = (value: Value) => collated(symbol === "ilike" ? `${value}`.toLowerCase() : `${value}`, session)
  if (symbol.endsWith("like")) return ["bool", (a, b) => isLike(plain(a), plain(b))]
  const holds = orders.get(symbol.replace("!=", "<>"))
  return holds ? ["bool", (a, b) => holds.includes(compare(a, b, type, session))] : arithmetic(symbol, type, session)
}

/** An interval can be multiplied and added to a time, but is no value of its own. */
function interval(span_ms: NonNullable<Expression["span_ms"]>): Expression {
  const of = (): never => {
    throw new SqlError("unsupported", "an interval that is not added to a time")
  }
  return { ...make("text", of), span_ms }
}

const asInterval = (text: Expression): Expression =>
  text.span_ms ? text : interval((rows) => parseInterval(text.of(rows)))

/** Undefined if the operation is not about an interval. */
function withInterval(
  symbol: string,
  left: Expression,
  right: Expression,
  session: SqlSession,
): Expression | undefined {
  if (left.span_ms && !right.span_ms && symbol !== "-") return withInterval(symbol, right, left, session)
  const { span_ms } = right
  if (span_ms === undefined) return undefined

  const scaled = (rows: ReadonlyArray<Row>, factor: Value): number | null => {
    const length = span_ms(rows)
    return length === null || factor === null ? null : length * Number(factor)
  }
  if (symbol === "*") return interval((rows) => scaled(rows, left.of(rows)))
  if (!left.type.startsWith("timestamp") || (symbol !== "+" && symbol !== "-")) return undefined
  return make(left.type, (rows) => shiftTime(left.of(rows), scaled(rows, symbol === "+" ? 1 : -1), left.type, session))
}

/** Compiles expressions about the rows of some tables, by recursive descent. */
export class ExpressionParser {
  readonly #tokens: Tokens
  readonly #session: SqlSession
  readonly #scope: ReadonlyArray<ScopeColumn>
  readonly #subquery: () => Relation
  readonly #used: Array<ScopeColumn> = []
  hasAggregate = false

  constructor(tokens: Tokens, session: SqlSession, scope: ReadonlyArray<ScopeColumn>, subquery: () => Relation) {
    this.#tokens = tokens
    this.#session = session
    this.#scope = scope
    this.#subquery = subquery
  }

  readonly read = (): Expression => {
    const from = this.#used.length
    const expression = this.#chain(["or", "||"], () => this.#chain(["and"], () => this.#condition()))
    return { ...expression, uses: this.#used.slice(from) }
  }

  /** An expression without comparisons. For MySQL, `||` is OR. */
  readonly operand = (): Expression => {
    const sum = () => this.#chain(["+", "-"], () => this.#chain(["*", "/", "%"], () => this.#factor()))
    return this.#session.dialect === "mysql" ? sum() : this.#chain(["||"], sum)
  }

  #truth(value: Value): Value {
    return cast(value, { name: "", type: "bool" }, this.#session)
  }

  /** Three-valued AND and OR. `decisive`: the value of which one is enough. */
  #junction(decisive: boolean, parts: ReadonlyArray<Expression>): Expression {
    return make("bool", (rows) => {
      const values = parts.map(({ of }) => this.#truth(of(rows)))
      return values.includes(decisive) ? decisive : values.includes(null) ? null : !decisive
    })
  }

  #binary(symbol: string, left: Expression, right: Expression): Expression {
    const isOr = symbol === "or" || (symbol === "||" && this.#session.dialect === "mysql")
    if (isOr || symbol === "and") return this.#junction(isOr, [left, right])
    const timed = withInterval(symbol, left, right, this.#session)
    if (timed) return timed
    if (symbol !== "||") {
      inferParameter(left, right.type, this.#session)
      inferParameter(right, left.type, this.#session)
    }
    const [type, run] = operatorFor(symbol, commonType(left.type, right.type), this.#session)
    return make(type, (rows) => {
      const [a = null, b = null] = [left, right].map(({ of }) => of(rows))
      return a === null || b === null ? null : run(a, b)
    })
  }

  #not(operand: Expression): Expression {
    return this.#binary("=", constant("bool", false), operand)
  }

  /** The test of a clause such as WHERE; without the clause all rows pass. */
  clause(word: string): (rows: ReadonlyArray<Row>) => boolean {
    const condition = this.#tokens.take(word) ? this.read() : undefined
    return (rows) => condition === undefined || this.#truth(condition.of(rows)) === true
  }

  #chain(symbols: ReadonlyArray<string>, part: () => Expression): Expression {
    let left = part()
    for (let symbol = this.#tokens.take(...symbols); symbol; symbol = this.#tokens.take(...symbols))
      left = this.#binary(symbol, left, part())
    return left
  }

  #condition(): Expression {
    const tokens = this.#tokens
    if (tokens.take("not")) return this.#not(this.#condition())
    const left = this.operand()
    const is = tokens.take("is not", "is")
    if (is === undefined) return tokens.take("not") ? this.#not(this.#comparison(left)) : this.#comparison(left)
    const word = tokens.take("null", "true", "false")
    if (word === undefined) throw tokens.error()
    const holds = (value: Value): boolean => (word === "null" ? value === null : `${this.#truth(value)}` === word)
    return make("bool", (rows) => holds(left.of(rows)) === (is === "is"))
  }

  #comparison(left: Expression): Expression {
    const tokens = this.#tokens
    if (tokens.take("in")) {
      const members = tokens.sees("( select") ? this.#selected() : tokens.group(this.read)
      const tests = members.map((member) => this.#binary("=", left, member))
      return this.#junction(true, tests)
    }
    if (tokens.take("between")) {
      const from = this.#binary(">=", left, this.operand())
      tokens.expect("and")
      return this.#binary("and", from, this.#binary("<=", left, this.operand()))
    }
    const symbol = tokens.take(...orders.keys(), "!=", "like", "ilike")
    return symbol ? this.#binary(symbol, left, this.operand()) : left
  }

  /** The first column of a subquery, which does not see the rows around it. */
  #selected(): ReadonlyArray<Expression> {
    this.#tokens.expect("( select")
    try {
      const { columns, rows } = this.#subquery()
      this.#tokens.expect(")")
      // A description has no rows, but needs the column's type.
      const shown: ReadonlyArray<Row> = this.#session.describing ? [[]] : rows
      return shown.map(([value = null]) => constant(columns[0]?.type ?? "text", value, columns[0]?.name))
    } catch (error) {
      const isOuter = error instanceof SqlError && this.#scope.some(({ name }) => name === error.message)
      throw isOuter ? new SqlError("unsupported", "a subquery that refers to the query around it") : error
    }
  }

  #factor(): Expression {
    if (this.#tokens.take("-")) return this.#binary("-", constant("int4", 0), this.#factor())
    let value = this.#literal() ?? this.#interval() ?? this.#primary()
    while (this.#tokens.take("::")) {
      if (this.#tokens.take("interval")) {
        value = asInterval(value)
        continue
      }
      const { of, name } = value
      const column = { name, ...readType(this.#tokens, this.#session) }
      if (column.type === "text" && column.size) throw new SqlError("unsupported", `a cast to ${column.declared}`)
      inferParameter(value, column.type, this.#session)
      value = make(column.type, (rows) => cast(of(rows), column, this.#session), name)
    }
    return value
  }

  #interval(): Expression | undefined {
    const tokens = this.#tokens
    if (this.#session.dialect !== "postgres" || this.#scope.some(({ name }) => name === "interval")) return undefined
    if (tokens.take("make_interval ( secs = >")) {
      const seconds = this.read()
      tokens.expect(")")
      return asInterval(seconds)
    }

    if (!tokens.take("interval")) return undefined
    // libpg-query's grammar takes a parameter here, but no server does.
    if (/^\$\d/.test(tokens.next?.source ?? "")) throw new SqlError("syntax", tokens.next?.source)
    const text = tokens.next?.kind === "text" ? this.#literal() : undefined
    if (!text || /^(second|minute|hour|day|month|year)$/.test(tokens.next?.value ?? "")) throw tokens.error()
    return asInterval(text)
  }

  #literal(): Expression | undefined {
    const word = this.#tokens.take("null", "true", "false")
    if (word) return word === "null" ? make("text", () => null) : make("bool", () => word === "true")
    const { kind, value = "" } = this.#tokens.next ?? {}
    if (kind !== "text" && !(kind === "symbol" && /^\$?[\d.]*\d$/.test(value))) return undefined
    this.#tokens.at++
    if (kind === "text") return make("text", () => value)
    if (value.startsWith("$")) return this.#parameter(Number(value.slice(1)) - 1)
    const type = !/^\d{1,18}$/.test(value) ? "numeric" : Number(value) < 2 ** 31 ? "int4" : "int8"
    return constant(type, cast(value, { name: "", type }, this.#session))
  }

  #parameter(index: number): Expression {
    const session = this.#session
    const type = session.parameterTypes?.[index] ?? "text"
    return { ...constant(type, cast(session.parameters[index] ?? null, { name: "", type }, session)), parameter: index }
  }

  #primary(): Expression {
    const tokens = this.#tokens
    if (tokens.sees("( select")) {
      const [only = constant("text", null), second] = this.#selected()
      if (second) throw new SqlError("manyRows")
      return only
    }
    if (tokens.take("(")) {
      const inner = this.read()
      tokens.expect(")")
      return inner
    }
    if (tokens.take("exists")) return constant("bool", this.#selected().length > 0, "exists")
    if (tokens.take("case")) return this.#cases(tokens.sees("when") ? make("bool", () => true) : this.read())
    if (tokens.take("@ @ version")) return this.#call("version")
    tokens.take("pg_catalog .")
    if (!tokens.seesName) throw tokens.error()
    const name = tokens.name()
    if (tokens.take(".")) return this.#column(tokens.name(), name)
    // A literal with its type, such as date '2024-01-31'.
    if (tokens.next?.kind === "text" && !this.#scope.some((one) => one.name === name)) throw tokens.error()
    const isCall = /^(current_(date|time(stamp)?|user|schema|role)|localtime(stamp)?|session_user)$/i.test(name)
    return isCall || tokens.sees("(") ? this.#call(name.toLowerCase()) : this.#column(name)
  }

  #cases(subject: Expression): Expression {
    const tokens = this.#tokens
    if (!tokens.take("when")) {
      const otherwise = tokens.take("else") ? this.read() : make("text", () => null)
      tokens.expect("end")
      return otherwise
    }
    const condition = this.#binary("=", subject, this.read())
    tokens.expect("then")
    const [value, rest] = [this.read(), this.#cases(subject)]
    const of: Expression["of"] = (rows) => (condition.of(rows) ? value : rest).of(rows)
    return make(commonType(value.type, rest.type), of, rest.name.replace("?column?", "case"))
  }

  #column(name: string, table?: string): Expression {
    // In an upsert, PostgreSQL sees each column twice: in the stored row and in the new one. MySQL means the stored one.
    const isPostgres = this.#session.dialect === "postgres"
    const isIn = (own: string): boolean => (table === undefined ? isPostgres || own !== "excluded" : own === table)
    const has = (wanted: string): boolean => this.#scope.some((column) => column.table === wanted)
    if (isPostgres && table && has("excluded") && !has(table)) throw new SqlError("notInScope", name, table)

    const [column, other] = this.#scope.filter(
      (one) => one.name.toLowerCase() === name.toLowerCase() && isIn(one.table),
    )
    if (column === undefined || other) throw new SqlError(other ? "ambiguous" : "noColumn", name)
    this.#used.push(column)
    return columnAt(column, this.#scope.indexOf(column))
  }

  #call(name: string): Expression {
    const tokens = this.#tokens
    const session = this.#session

    const [aggregate, resultType] = aggregates.get(name) ?? []
    if (aggregate) {
      this.hasAggregate = true
      const isDistinct = tokens.take("( distinct", "(") !== "("
      const argument = tokens.take("*") ? constant("int4", 1) : this.read()
      this.#used.length -= argument.uses?.length ?? 0
      tokens.expect(")")
      const of: Expression["of"] = (rows) => {
        const values = rows.map((row) => argument.of([row])).filter((value) => value !== null)
        const distinct = isDistinct && new Map(values.map((value) => [rowKey([value], [argument], session), value]))
        return aggregate(distinct ? [...distinct.values()] : values, { ...session, type: argument.type })
      }
      return make(resultType ?? (name === "sum" && argument.type === "int4" ? "int8" : argument.type), of, name)
    }

    const [run, type] = (session.dialect === "postgres" ? postgresFunctions : functions).get(name) ?? []
    if (run === undefined) throw new SqlError("unsupported", `function ${name}`)
    const args = tokens.sees("(") ? tokens.group(this.read) : []
    const valuesIn = (rows: ReadonlyArray<Row>): Row => args.map(({ of }) => of(rows))
    const result = type ?? commonType(...args.map((arg) => arg.type))
    if (type === undefined) for (const arg of args) inferParameter(arg, result, session)
    return make(result, (rows) => (session.describing ? null : run(valuesIn(rows), session)), name)
  }
}
