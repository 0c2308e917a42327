// `RegExp.$1` and its kin. Keeping them slows every match, so this is loaded only for a module that names them.
const { exec } = RegExp.prototype
let last = Object.assign([""], { index: 0, input: "" })

RegExp.prototype.exec = function (text) {
  const match = exec.call(this, text)
  last = match ?? last
  return match
}

const getters = {
  ...Object.fromEntries([1, 2, 3, 4, 5, 6, 7, 8, 9].map((group) => [`$${group}`, () => last[group] ?? ""])),
  lastMatch: () => last[0],
  leftContext: () => last.input.slice(0, last.index),
  rightContext: () => last.input.slice(last.index + last[0].length),
}
for (const [name, get] of Object.entries(getters)) Object.defineProperty(RegExp, name, { get, configurable: true })
