// `Intl`, whose work is the host's: see intl.ts.
const { call, callable, setup } = require("internal/system")

function ask(name, locales, options, method, ...args) {
  const { value, error } = call("intl", name, locales, { timeZone: setup.timeZone, ...options }, method, args)
  if (error) throw new RangeError(error)
  return value
}

/** Their methods, and how the arguments of those are converted. */
const classes = {
  Collator: ["compare", (a, b) => [String(a), String(b)]],
  DateTimeFormat: [
    "format formatToParts",
    (date = Date.now()) => [Number.isNaN(Number(date)) ? "invalid" : Number(date)],
  ],
  DisplayNames: ["of", (code) => [code]],
  Segmenter: ["segment", (text) => [String(text)]],
  ListFormat: ["format formatToParts", (list) => [[...list]]],
  NumberFormat: ["format formatToParts", (number) => [String(number)]],
  PluralRules: ["select", (number) => [number]],
  RelativeTimeFormat: ["format formatToParts", (number, unit) => [number, unit]],
}

exports.Intl = { getCanonicalLocales: (locales = []) => [locales].flat() }
for (const [name, [methods, convert]] of Object.entries(classes))
  exports.Intl[name] = callable(
    class {
      static supportedLocalesOf = (locales = []) => [locales].flat()

      constructor(locales, options) {
        const resolved = ask(name, locales, options, "resolvedOptions")
        this.resolvedOptions = () => resolved
        for (const method of methods.split(" "))
          this[method] = (...args) => ask(name, locales, options, method, ...convert(...args))
      }
    },
  )

exports.ask = ask

const parts = { date: "year month day weekday", time: "hour minute second" }

/** `shown`: the kinds of parts that a date gets unless the options name one of them. */
exports.formatDate = (date, shown, locales, options = {}) => {
  if (Number.isNaN(date.getTime())) return "Invalid Date"
  const names = shown.flatMap((kind) => parts[kind].split(" "))
  const isGiven = [...names, "dateStyle", "timeStyle"].some((name) => options[name] !== undefined)
  const usual = isGiven ? [] : names.filter((name) => name !== "weekday").map((name) => [name, "numeric"])
  return ask("DateTimeFormat", locales, { ...options, ...Object.fromEntries(usual) }, "format", date.getTime())
}
