/// <reference path="./fengari.d.ts" />
import fengari, { type Proxy as LuaValue } from "fengari"
import type { Reply } from "../protocols/resp.ts"
import { prelude, useOnlyDoubles } from "./lua-dialect.ts"

export type CallRedis = (words: ReadonlyArray<string>) => Reply

interface Invocation {
  readonly keys: ReadonlyArray<string>
  readonly args: ReadonlyArray<string>
  readonly call: CallRedis
  readonly notSimulated: (what: string) => void
}

const instructions_max = 1_000_000
const compiled_max = 1_000
const depth_max = 16

const { lua, lauxlib, lualib } = fengari
/** One interpreter serves all stores, so that a search compiles each script once. */
const state = lauxlib.luaL_newstate()
const compiled = new Map<string, LuaValue>()
let running: Invocation | undefined

const toBytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, "latin1"))
const stringAt = (index: number): string => Buffer.from(lua.lua_tolstring(state, index)).toString("latin1")

/** Converts a reply as Redis does for scripts that use RESP2. */
function push(reply: Reply): void {
  if (reply === null) lua.lua_pushboolean(state, false)
  else if (typeof reply === "string") lua.lua_pushstring(state, toBytes(reply))
  else if (typeof reply === "number") lua.lua_pushnumber(state, reply)
  else if ("status" in reply) pushRecord("ok", reply.status)
  else if ("error" in reply) pushRecord("err", reply.error)
  else {
    lua.lua_newtable(state)
    for (const [at, item] of reply.entries()) {
      push(item)
      lua.lua_rawseti(state, -2, at + 1)
    }
  }
}

function pushRecord(field: string, text: string): void {
  lua.lua_newtable(state)
  push(text)
  lua.lua_setfield(state, -2, field)
}

function readField(name: string): string | undefined {
  push(name)
  const text = lua.lua_rawget(state, -2) === lua.LUA_TSTRING ? stringAt(-1) : undefined
  lua.lua_pop(state, 1)
  return text
}

/** The value on top of the stack, as a reply. */
function readReply(depth = 0): Reply {
  const type = lua.lua_type(state, -1)
  if (type === lua.LUA_TNUMBER) return Math.trunc(lua.lua_tonumber(state, -1))
  if (type === lua.LUA_TSTRING) return stringAt(-1)
  if (type !== lua.LUA_TTABLE) return lua.lua_toboolean(state, -1) ? 1 : null
  if (depth >= depth_max || !lua.lua_checkstack(state, 2)) return { error: "ERR reached lua stack limit" }

  const [error, status] = [readField("err"), readField("ok")]
  if (error !== undefined) return { error }
  if (status !== undefined) return { status }

  // A list ends at its first nil.
  const items: Array<Reply> = []
  for (;;) {
    lua.lua_rawgeti(state, -1, items.length + 1)
    const item = lua.lua_isnil(state, -1) ? undefined : readReply(depth + 1)
    lua.lua_pop(state, 1)
    if (item === undefined) return items
    items.push(item)
  }
}

/** Runs the command whose words are on the stack. */
function callRedis(): Reply {
  const words: Array<string> = []
  for (let index = 1; index <= lua.lua_gettop(state); index++) {
    const type = lua.lua_type(state, index)
    if (type === lua.LUA_TNUMBER) words.push(String(lua.lua_tonumber(state, index)))
    else if (type === lua.LUA_TSTRING) words.push(stringAt(index))
    else return { error: "ERR Lua redis lib command arguments must be strings or integers" }
  }
  return running?.call(words) ?? null
}

/** Pushes the compiled source, or its error. */
const load = (source: string): boolean =>
  lauxlib.luaL_loadbuffer(state, toBytes(source), source.length, toBytes("@user_script")) === 0

function createRunner(): LuaValue {
  useOnlyDoubles()
  for (const name of ["base", "string", "table", "math"] as const) {
    lauxlib.luaL_requiref(state, toBytes(name), lualib[`luaopen_${name}`], 1)
  }

  load(prelude)
  lua.lua_pushjsfunction(state, () => {
    push(callRedis())
    return 1
  })
  lua.lua_pushjsfunction(state, () => {
    running?.notSimulated(stringAt(1))
    return 0
  })
  lua.lua_call(state, 2, 1)
  return lua.lua_toproxy(state, -1)
}

const pushRunner = createRunner()

function interrupt(): void {
  running?.notSimulated(`a script of more than ${instructions_max} instructions`)
  // From now on every instruction fails, so that no pcall keeps a loop going.
  lua.lua_sethook(state, interrupt, lua.LUA_MASKCOUNT, 1)
  push("the script takes too long")
  lua.lua_error(state)
}

/** Compiles a script unless that was done before. */
export function compileError(script: string): string | undefined {
  lua.lua_settop(state, 0)
  if (compiled.has(script)) return undefined
  if (!load(script)) return stringAt(-1)
  if (compiled.size >= compiled_max) compiled.clear()
  compiled.set(script, lua.lua_toproxy(state, -1))
  return undefined
}

/** Runs a script as EVAL does. */
export function runLua(script: string, invocation: Invocation): Reply {
  const error = compileError(script)
  if (error !== undefined) return { error: `ERR ${error}` }

  pushRunner(state)
  compiled.get(script)?.(state)
  push(invocation.keys)
  push(invocation.args)
  lua.lua_sethook(state, interrupt, lua.LUA_MASKCOUNT, instructions_max)
  running = invocation
  const hasFailed = lua.lua_pcall(state, 3, 1, 0) !== 0
  running = undefined

  const reply = readReply()
  if (!hasFailed || (typeof reply === "object" && reply !== null && "error" in reply)) return reply
  if (String(reply).includes("no integer representation")) invocation.notSimulated(`this number in Lua (${reply})`)
  return { error: `ERR ${reply}` }
}
