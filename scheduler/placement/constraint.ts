import * as Result from "effect/Result"
import { contains, parseAddress, parseCidr } from "../../core/ip.ts"
import type { Node } from "../../core/model/node.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"

/** A placement constraint: `key == value` or `key != value`. */
export interface Constraint {
  readonly key: string
  readonly equal: boolean
  readonly value: string
}

const keyPattern = /^[a-z_][a-z0-9\-_.]+$/i
const valuePattern = /^[a-z0-9:\-_\s.*()?+[\]\\^$|/]+$/i

/** Parses constraints. The failure is Swarm's message (swarmkit manager/constraint/constraint.go Parse). */
export function parseConstraints(texts: ReadonlyArray<string>): Result.Result<ReadonlyArray<Constraint>, string> {
  const constraints: Array<Constraint> = []
  for (const text of texts) {
    const operator = ["==", "!="].find((op) => text.includes(op))
    if (operator === undefined) return Result.fail("constraint expected one operator from ==, !=")
    const at = text.indexOf(operator)
    const key = text.slice(0, at).trim()
    const value = text.slice(at + operator.length).trim()
    if (!keyPattern.test(key)) return Result.fail(`key '${key}' is invalid`)
    if (!valuePattern.test(value)) return Result.fail(`value '${value}' is invalid`)
    constraints.push({ key, equal: operator === "==", value })
  }
  return Result.succeed(constraints)
}

/** A spec's parsed constraints. Invalid ones give an empty list, but those are refused when a service is created. */
export const constraintsOf = (spec: TaskSpec): ReadonlyArray<Constraint> =>
  Result.getOrElse(parseConstraints(spec.Placement?.Constraints ?? []), () => [])

/** The parts of a node that constraints test. */
export interface NodeAttributes extends Pick<Node, "ID" | "Description"> {
  readonly Spec: Pick<Node["Spec"], "Role" | "Labels">
  readonly Status: Partial<Node["Status"]>
}

type Test = (node: NodeAttributes) => boolean
type Attribute = (node: NodeAttributes) => string

/** A cache of each constraint's test, because it is parsed once and applied to many nodes. */
const tests = new WeakMap<Constraint, Test>()

function testOf(constraint: Constraint): Test {
  const known = tests.get(constraint)
  if (known) return known
  const test = makeTest(constraint)
  tests.set(constraint, test)
  return test
}

/** Whether a node meets all constraints. Source: swarmkit manager/constraint/constraint.go NodeMatches. */
export function nodeMatches(constraints: ReadonlyArray<Constraint>, node: NodeAttributes): boolean {
  for (const constraint of constraints) if (!testOf(constraint)(node)) return false
  return true
}

function makeTest({ key, equal, value }: Constraint): Test {
  const lower = key.toLowerCase()
  if (lower === "node.ip") return addressTest(value, equal)
  const attribute = attributeOf(key, lower)
  if (!attribute) return () => false
  const expected = value.toLowerCase()
  return (node) => {
    const has = attribute(node)
    return (has === value || has.toLowerCase() === expected) === equal
  }
}

/** The getter of a node's attribute; undefined for an unknown key, which no node matches. A missing label is empty. */
function attributeOf(key: string, lower: string): Attribute | undefined {
  switch (lower) {
    case "node.id":
      return (node) => node.ID
    case "node.hostname":
      return (node) => node.Description.Hostname
    case "node.role":
      return (node) => node.Spec.Role
    case "node.platform.os":
      return (node) => node.Description.Platform.OS ?? ""
    case "node.platform.arch":
      return (node) => node.Description.Platform.Architecture ?? ""
    default:
      return labelOf(key, lower)
  }
}

const ofNodes = "node.labels."
const engineLabelPrefix = "engine.labels."

/**
 * Accessor for the node label that a descriptor such as node.labels.zone names. Label names are case-sensitive,
 * prefixes are not.
 */
export function labelOf(descriptor: string, lower = descriptor.toLowerCase()): Attribute | undefined {
  if (lower.startsWith(ofNodes) && lower.length > ofNodes.length) {
    const name = descriptor.slice(ofNodes.length)
    return ({ Spec: { Labels } }) => valueIn(Labels, name)
  }
  if (lower.startsWith(engineLabelPrefix) && lower.length > engineLabelPrefix.length) {
    const name = descriptor.slice(engineLabelPrefix.length)
    return ({ Description: { Engine } }) => (Engine.Labels ? valueIn(Engine.Labels, name) : "")
  }
  return undefined
}

const valueIn = (labels: Readonly<Record<string, string>>, name: string): string =>
  Object.hasOwn(labels, name) ? (labels[name] ?? "") : ""

/** The test of `node.ip`, whose value is an IPv4 or IPv6 address or network. No node meets a malformed one. */
function addressTest(value: string, equal: boolean): Test {
  const subnet = parseCidr(value.includes("/") ? value : `${value}/${value.includes(":") ? 128 : 32}`)
  if (!subnet) return () => false
  return ({ Status: { Addr = "" } }) => {
    const address = parseAddress(Addr)
    return (address !== undefined && contains(subnet, address)) === equal
  }
}
