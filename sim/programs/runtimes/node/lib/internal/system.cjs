// System calls: see system-calls.ts.
const { host } = require("internal/host")

const { parse, stringify } = JSON
// biome-ignore format: a table
const errno = {
  EPERM: 1, ENOENT: 2, ESRCH: 3, EBADF: 9, EAGAIN: 11, EACCES: 13, EBUSY: 16, EEXIST: 17, EXDEV: 18, ENOTDIR: 20, EISDIR: 21, EINVAL: 22,
  EMFILE: 24, ENOSPC: 28, EROFS: 30, EPIPE: 32, ENOTEMPTY: 39, EADDRINUSE: 98, EADDRNOTAVAIL: 99, ENETUNREACH: 101, ECONNRESET: 104,
  ETIMEDOUT: 110, ECONNREFUSED: 111, EHOSTUNREACH: 113, ENOTFOUND: 3008,
}
/** Where libuv has other words than the C library. */
const texts = {
  EEXIST: "file already exists",
  EISDIR: "illegal operation on a directory",
  EADDRNOTAVAIL: "address not available",
}

const systemError = (message, code, more) => Object.assign(new Error(message), { errno: -errno[code], code }, more)
const nodeError = (code, message, Kind = Error) => Object.assign(new Kind(message), { code })

const abortError = ({ reason }) =>
  Object.assign(nodeError("ABORT_ERR", "The operation was aborted"), { name: "AbortError", cause: reason })

function resultOf(result) {
  if (typeof result !== "string") return result
  if (result[0] !== "!") return result[0] === "=" ? parse(result.slice(1)) : result.slice(1)
  const [, code, text] = /^!(\w+) (.*)/.exec(result)
  throw systemError(`${code}: ${texts[code] ?? text.toLowerCase()}`, code)
}

/** A class that may be called without `new`, as those of Node's older modules may. */
const callable = (Class) => new Proxy(Class, { apply: (_, __, args) => new Class(...args) })

/** A class without private members whose heirs may call it on their own object, as `util.inherits` has them do. */
const inheritable = (Class) =>
  new Proxy(Class, {
    apply(_, self, args) {
      const made = new Class(...args)
      return self instanceof Class ? void Object.defineProperties(self, Object.getOwnPropertyDescriptors(made)) : made
    },
  })

/** Properties that are made when they are first read. */
function defineLazy(object, makers) {
  for (const [name, make] of Object.entries(makers)) {
    const set = (value) => Object.defineProperty(object, name, { value, writable: true, configurable: true })[name]
    Object.defineProperty(object, name, { configurable: true, get: () => set(make()), set })
  }
  return object
}

/** The version with a callback of a function that has its result at once. */
const withCallback =
  (run) =>
  (...args) => {
    const callback = args.pop()
    if (typeof callback !== "function")
      throw nodeError("ERR_INVALID_ARG_TYPE", 'The "cb" argument must be of type function', TypeError)
    try {
      setImmediate(callback, null, run(...args))
    } catch (error) {
      setImmediate(callback, error)
    }
  }

module.exports = {
  ...{ errno, systemError, nodeError, abortError, callable, inheritable, defineLazy, withCallback },
  call: (...request) => resultOf(host(stringify(request))),
  /** `data`: a typed array, or a text in UTF-8. */
  send: (data, ...request) => resultOf(host(stringify(request), data)),
  notSimulated: (what) => nodeError("ERR_NOT_SIMULATED", `${what} is not simulated`),
  /** What the process was started with. */
  setup: {},
}
