// Makes fengari, which is Lua 5.3 with integers of 32 bits, behave as the Lua 5.1 of Redis.
import objects from "fengari/src/lobject.js"
import strings from "fengari/src/lstring.js"

/** As C's "%.14g". */
function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return String(value).toLowerCase().replace("inity", "")
  const rounded = Number(value.toPrecision(14))
  const size = Math.abs(rounded)
  if (size === 0 || (size >= 1e-4 && size < 1e14)) return String(rounded)
  return rounded.toExponential().replace(/(?<=e[-+])\d$/, "0$&")
}

/** Lua 5.1 has only doubles. With integers, the milliseconds that a script computes from TIME would overflow. */
export function useOnlyDoubles(): void {
  const parse = objects.luaO_str2num
  objects.luaO_str2num = (text, result) => {
    const length = parse(text, result)
    if (length > 0) result.setfltvalue(result.value)
    return length
  }
  objects.luaO_tostring = (state, number) =>
    number.setsvalue(strings.luaS_newliteral(state, formatNumber(number.value)))
}

/** Long strings and comments, line comments and strings, which hide what is in them; then what Lua 5.1 lacks. */
const lexemes = /(?:--)?\[(=*)\[.*?\]\1\]|--[^\n]*|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|(\/\/|<<|>>|::|[&|]|~(?!=))/gs

/** Why Lua 5.1 cannot compile a script that 5.3 can: it has no `//`, no bitwise operators, and no labels for `goto`. */
export function newerSyntaxError(script: string): string | undefined {
  for (const { 2: symbol, index } of script.matchAll(lexemes)) {
    if (symbol) return `user_script:${script.slice(0, index).split("\n").length}: unexpected symbol near '${symbol[0]}'`
  }
  return undefined
}

/** Sets up what scripts see, and returns the function that runs one. All runs share it, so scripts can change none of it. */
export const prelude = `
local command, report = ...
local G, error, pairs, pcall, setmetatable, tostring, type = _G, error, pairs, pcall, setmetatable, tostring, type
local format, unpack, floor, ceil, modf = string.format, table.unpack, math.floor, math.ceil, math.modf

local function refuse(name)
  report(name .. " in Lua")
  error("not simulated: " .. name)
end

local function readOnly(view, members, missing)
  setmetatable(members, { __index = function(_, name) missing(name) end })
  local function write() error("Attempt to modify a readonly table", 2) end
  return setmetatable(view, { __index = members, __newindex = write, __metatable = false })
end

local function library(name, members)
  return readOnly({}, members, function(member) refuse(name .. "." .. member) end)
end

function string.format(pattern, ...)
  local values, at = { ... }, 0
  pattern = pattern:gsub("(%%[-+ #%d.]*)(.)", function(flags, kind)
    if kind == "%" then return end
    at = at + 1
    if kind == "s" then values[at] = values[at] .. "" end
    if kind ~= "d" and kind ~= "i" then return end
    values[at] = modf(values[at])
    return flags .. ".0f"
  end)
  return format(pattern, unpack(values))
end
function math.floor(x) return floor(x) + 0 end
function math.ceil(x) return ceil(x) + 0 end
function math.pow(x, y) return x ^ y end
function table.getn(list) return #list end
table.pack, table.unpack, table.move, math.tointeger, math.type, math.randomseed = nil

local function withMessage(ok, result, ...)
  if not ok and type(result) == "table" and result.err then return ok, result.err end
  return ok, result, ...
end

local globals = {
  assert = assert, error = error, ipairs = ipairs, next = next, pairs = pairs, select = select,
  setmetatable = setmetatable, tonumber = tonumber, type = type, unpack = unpack,
  pcall = function(...) return withMessage(pcall(...)) end,
  tostring = function(value) return type(value) == "number" and value .. "" or tostring(value) end,
  math = library("math", math), string = library("string", string), table = library("table", table),
  redis = library("redis", {
    pcall = command,
    call = function(...)
      local reply = command(...)
      if type(reply) == "table" and reply.err then error(reply) end
      return reply
    end,
    error_reply = function(text) return { err = text:find(" ") and text or "ERR " .. text } end,
    status_reply = function(text) return { ok = text } end,
    replicate_commands = function() return true end,
    log = function() end, LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3,
  }),
}
for name in pairs(G) do G[name] = nil end
readOnly(G, globals, function(name) refuse("the global " .. name) end)

return function(script, keys, args)
  globals.KEYS, globals.ARGV = keys, args
  return script()
end
`
