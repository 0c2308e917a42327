import { type Callable, combined, pathsOf } from "./filters.ts"
import {
  asText,
  compare,
  described,
  entriesOf,
  format,
  isList,
  isObject,
  JqError,
  type Json,
  membersOf,
  readValues,
  typeOf,
  withMember,
} from "./values.ts"

function text(value: Json): string {
  if (typeof value === "string") return value
  throw new JqError(`${described(value)} is not a string`)
}

function number(value: Json): number {
  if (typeof value === "number") return value
  throw new JqError(`${described(value)} number required`)
}

function contains(a: Json, b: Json): boolean {
  if (isObject(a) && isObject(b)) return [...b].every(([key, one]) => a.has(key) && contains(a.get(key) ?? null, one))
  if (isList(a) && isList(b)) return b.every((one) => a.some((other) => contains(other, one)))
  return typeof a === "string" && typeof b === "string" ? a.includes(b) : a === b
}

const pattern = (source: Json, flags: Json): RegExp =>
  new RegExp(text(source), asText(flags ?? "").replace(/[^gis]/g, ""))

const cells = (row: Json, quoted: (cell: string) => string, nothing = ""): ReadonlyArray<string> =>
  (isList(row) ? row : [row]).map((cell) =>
    typeof cell === "string" ? quoted(cell) : cell === null ? nothing : format(cell),
  )

/** Functions of their input and the values of their arguments, by name and arity. */
const plain: Readonly<Record<string, (value: Json, first: Json, second: Json, third: Json) => Json>> = {
  "length/0": (value) =>
    value === null
      ? 0
      : typeof value === "number"
        ? Math.abs(value)
        : typeof value === "string"
          ? [...value].length
          : entriesOf(value).length,
  "type/0": typeOf,
  "keys_unsorted/0": (value) => entriesOf(value).map(([key]) => key),
  "has/1": (value, key) => value !== null && entriesOf(value).some(([one]) => one === key),
  "contains/1": contains,
  "sort/0": (value) => membersOf(value).toSorted(compare),
  "reverse/0": (value) => membersOf(value).toReversed(),
  "tostring/0": asText,
  "tojson/0": (value) => format(value),
  "fromjson/0": (value) => [...readValues(text(value))][0] ?? null,
  "tonumber/0": (value) => number(typeof value === "string" ? ([...readValues(value)][0] ?? null) : value),
  "floor/0": (value) => Math.floor(number(value)),
  "ceil/0": (value) => Math.ceil(number(value)),
  "round/0": (value) => Math.round(number(value)),
  "sqrt/0": (value) => Math.sqrt(number(value)),
  "todate/0": (value) => new Date(Math.floor(number(value)) * 1_000).toISOString().replace(".000", ""),
  "fromdate/0": (value) => Date.parse(text(value)) / 1_000,
  "ascii_downcase/0": (value) => text(value).replace(/[A-Z]+/g, (letters) => letters.toLowerCase()),
  "ascii_upcase/0": (value) => text(value).replace(/[a-z]+/g, (letters) => letters.toUpperCase()),
  "startswith/1": (value, start) => text(value).startsWith(text(start)),
  "endswith/1": (value, end) => text(value).endsWith(text(end)),
  "join/1": (value, separator) => cells(membersOf(value), asText).join(text(separator)),
  "test/2": (value, source, flags) => pattern(source, flags).test(text(value)),
  "sub/3": (value, source, by, flags) => text(value).replace(pattern(source, flags), () => text(by)),
  "_capture/1": (value, source) => {
    const found = pattern(source, null).exec(text(value))
    return found && new Map(Object.entries(found.groups ?? {}).map(([name, one]) => [name, one ?? null]))
  },
  "setpath/2": (value, path, member) => withMember(value, membersOf(path), member),
  "delpaths/1": (value, paths) =>
    membersOf(paths)
      .toSorted(compare)
      .reduceRight((left, path) => withMember(left, membersOf(path), undefined), value),
  "error/1": (_, reason) => {
    throw new JqError(reason)
  },
  "@json/0": (value) => format(value),
  "@csv/0": (row) => cells(row, (cell) => `"${cell.replaceAll('"', '""')}"`).join(","),
  "@tsv/0": (row) => cells(row, (cell) => cell.replace(/[\t\n\r\\]/g, (one) => format(one).slice(1, -1))).join("\t"),
  "@sh/0": (row) => cells(row, (cell) => `'${cell.replaceAll("'", "'\\''")}'`, "null").join(" "),
  "@uri/0": (value) => encodeURIComponent(Buffer.from(asText(value)).toString()),
  "@base64/0": (value) => Buffer.from(asText(value)).toString("base64"),
  "@base64d/0": (value) => Buffer.from(asText(value), "base64").toString(),
}

export const builtins: ReadonlyMap<string, Callable> = new Map([
  ...Object.entries(plain).map(([name, run]): [string, Callable] => [
    name,
    (input, args, scope) => combined(args, ([a = null, b = null, c = null]) => run(input.value, a, b, c))(input, scope),
  ]),
  ...Object.entries<Callable>({
    "empty/0": () => [],
    "path/1": ({ value }, [filter], scope) =>
      filter ? pathsOf(filter, value, scope).map((path) => ({ value: path })) : [],
    *"range/2"(input, args, scope) {
      const [from = 0, to = 0] = args.map((arg) => number([...arg(input, scope)][0]?.value ?? null))
      for (let value = from; value < to; value++) {
        scope.spend()
        yield { value }
      }
    },
    *"limit/2"(input, [count, filter], scope) {
      let left = number([...(count?.(input, scope) ?? [])][0]?.value ?? null)
      for (const item of (left > 0 && filter?.(input, scope)) || []) {
        yield item
        if (--left <= 0) return
      }
    },
  }),
])

/** The functions that can be said in jq itself. */
export const prelude = `
def not: if . then false else true end;
def select(f): if f then . else empty end;
def map(f): [.[] | f];
def map_values(f): .[] |= f;
def error: error(.);
def recurse: ., (.[]? | recurse);
def range(to): range(0; to);
def first(f): limit(1; f);
def first: .[0];
def last: .[-1];
def last(f): [f] | last;
def keys: keys_unsorted | sort;
def values: select(. != null);
${["object", "array", "string", "number", "boolean", "null"].map((type) => `def ${type}s: select(type == "${type}");`).join("")}
def scalars: select(type != "object" and type != "array");
def add: reduce .[] as $one (null; . + $one);
def any(f): [.[] | select(f)] != [];
def any: any(.);
def all(f): any(f | not) | not;
def all: all(.);
def flatten: map(if type == "array" then flatten | .[] else . end);
def sort_by(f): . as $all | [keys[] | [($all[.] | [f]), .]] | sort | map($all[.[1]]);
def group_by(f): reduce sort_by(f)[] as $one ([]; if . != [] and [last[0] | f] == [$one | f] then last += [$one] else . + [[$one]] end);
def unique_by(f): group_by(f) | map(first);
def unique: unique_by(.);
def min_by(f): sort_by(f) | first;
def max_by(f): sort_by(f) | last;
def min: sort | first;
def max: sort | last;
def del(f): delpaths([path(f)]);
def paths: path(..) | select(. != []);
def getpath(path): reduce path[] as $key (.; .[$key]);
def to_entries: [keys_unsorted[] as $key | {$key, value: .[$key]}];
def from_entries: map({(.key // .name // .Key // .Name | tostring): (if has("Value") then .Value else .value end)}) | add // {};
def with_entries(f): to_entries | map(f) | from_entries;
def split($separator): . / $separator;
def ltrimstr($start): if type == "string" and startswith($start) then .[$start | length:] else . end;
def rtrimstr($end): if type == "string" and endswith($end) then .[:length - ($end | length)] else . end;
def test(source): test(source; "");
def sub(source; by): sub(source; by; "");
def gsub(source; by): sub(source; by; "g");
def capture(source): _capture(source) | values;
def index($part): if type == "string" then (if contains($part) then split($part)[0] | length else null end) else . as $all | [range(length) | select($all[.] == $part)][0] end;
def IN(f): . as $one | [f] | any(. == $one);
def walk(f): if type == "object" or type == "array" then map_values(walk(f)) else . end | f;
def env: $ENV;
`
