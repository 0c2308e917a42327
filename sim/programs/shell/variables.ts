import { ShellError } from "./control.ts"

/** The values of an array, by their subscripts. */
export type Elements = Map<string, string>

export const listElements = (values: ReadonlyArray<string>): Elements =>
  new Map(values.map((value, at) => [String(at), value]))

interface Variable {
  /** `declare -i` */
  isInteger?: boolean
  /** `declare -A` */
  isAssociative?: boolean
  value: string | Elements | undefined
  exported: boolean
  readOnly: boolean
}

/** The index after the last element of an indexed array. */
export const nextIndex = (elements: Elements): number => Number([...elements.keys()].at(-1) ?? -1) + 1

/** The variables of a shell. Functions may have some of their own. */
export class Variables {
  readonly #variables: Map<string, Variable>
  /** What local variables hide, for each function that runs. */
  readonly #hidden: Array<Map<string, Variable | undefined>> = []

  constructor(variables: Iterable<readonly [string, Variable]> = []) {
    this.#variables = new Map([...variables].map(([name, variable]) => [name, { ...variable }]))
  }

  copy(): Variables {
    const copy = new Variables(this.#variables)
    for (const variable of copy.#variables.values())
      if (typeof variable.value === "object") variable.value = new Map(variable.value)
    return copy
  }

  get(name: string): string | undefined {
    const value = this.#variables.get(name)?.value
    return typeof value === "object" ? value.get("0") : value
  }

  /** Those of an array; of another variable its value alone. */
  elements(name: string): Elements {
    const value = this.#variables.get(name)?.value
    if (typeof value === "object") return value
    return new Map(value === undefined ? [] : [["0", value]])
  }

  set(name: string, value: string | Elements | undefined): void {
    const variable = this.#variables.get(name)
    if (variable?.readOnly) throw new ShellError(`${name}: is read only`)
    if (variable === undefined) this.#variables.set(name, { value, exported: false, readOnly: false })
    else if (typeof variable.value === "object" && typeof value === "string") variable.value.set("0", value)
    else variable.value = value
  }

  setElement(name: string, subscript: string, value: string): void {
    const elements = this.elements(name)
    const isInOrder =
      this.has(name, "isAssociative") || elements.has(subscript) || Number(subscript) >= nextIndex(elements)
    elements.set(subscript, value)
    this.set(name, isInOrder ? elements : new Map([...elements].sort(([a], [b]) => Number(a) - Number(b))))
  }

  has(name: string, mark: "isInteger" | "isAssociative"): boolean {
    return this.#variables.get(name)?.[mark] === true
  }

  unset(name: string): void {
    if (this.#variables.get(name)?.readOnly) throw new ShellError(`${name}: is read only`)
    this.#variables.delete(name)
  }

  mark(name: string, marks: Partial<Omit<Variable, "value">>): void {
    const variable = this.#variables.get(name) ?? { value: undefined, exported: false, readOnly: false }
    this.#variables.set(name, Object.assign(variable, marks))
  }

  /** Makes a variable the present function's own. Only dash keeps its value. False: there is no function. */
  makeLocal(name: string, keepsValue = false): boolean {
    const hidden = this.#hidden.at(-1)
    if (hidden === undefined) return false
    if (!hidden.has(name)) {
      const before = this.#variables.get(name)
      hidden.set(name, before)
      this.#variables.set(name, {
        value: keepsValue ? before?.value : undefined,
        exported: before?.exported ?? false,
        readOnly: false,
      })
    }
    return true
  }

  enterFunction(): void {
    this.#hidden.push(new Map())
  }

  leaveFunction(): void {
    for (const [name, variable] of this.#hidden.pop() ?? []) {
      if (variable) this.#variables.set(name, variable)
      else this.#variables.delete(name)
    }
  }

  names(): ReadonlyArray<string> {
    return [...this.#variables.keys()].sort()
  }

  /** Marked so, with a value. */
  marked(mark: "exported" | "readOnly"): ReadonlyArray<readonly [name: string, value: string]> {
    return [...this.#variables].flatMap(([name, variable]) =>
      variable[mark] && typeof variable.value === "string" ? [[name, variable.value] as const] : [],
    )
  }

  /** What programs get. */
  environment(): Map<string, string> {
    return new Map(this.marked("exported"))
  }
}
