// The parts of fengari that are used. It has no types of its own, and follows Lua's C API.

declare module "fengari" {
  export type State = { readonly brand: unique symbol }
  /** Pushes the value that it was made from. */
  export type Proxy = (state: State) => void

  const fengari: {
    readonly lua: Readonly<Record<`LUA_${"TNUMBER" | "TSTRING" | "TTABLE" | "MASKCOUNT"}`, number>> & {
      lua_call(state: State, args: number, results: number): void
      lua_checkstack(state: State, slots: number): boolean
      lua_error(state: State): never
      lua_gettop(state: State): number
      lua_isnil(state: State, index: number): boolean
      lua_newtable(state: State): void
      lua_pcall(state: State, args: number, results: number, handler: number): number
      lua_pop(state: State, count: number): void
      lua_pushboolean(state: State, value: boolean): void
      lua_pushjsfunction(state: State, run: (state: State) => number): void
      lua_pushnumber(state: State, value: number): void
      lua_pushstring(state: State, value: Uint8Array): void
      lua_rawget(state: State, index: number): number
      lua_rawgeti(state: State, index: number, at: number): number
      lua_rawseti(state: State, index: number, at: number): void
      lua_setfield(state: State, index: number, name: string): void
      lua_sethook(state: State, hook: (state: State) => void, mask: number, count: number): void
      lua_settop(state: State, index: number): void
      lua_toboolean(state: State, index: number): boolean
      lua_tolstring(state: State, index: number): Uint8Array
      lua_tonumber(state: State, index: number): number
      lua_toproxy(state: State, index: number): Proxy
      lua_type(state: State, index: number): number
    }
    readonly lauxlib: {
      luaL_loadbuffer(state: State, source: Uint8Array, size: number, name: Uint8Array): number
      luaL_newstate(): State
      luaL_requiref(state: State, name: Uint8Array, open: (state: State) => number, isGlobal: number): void
    }
    readonly lualib: Readonly<Record<`luaopen_${"base" | "string" | "table" | "math"}`, (state: State) => number>>
  }
  export default fengari
}

declare module "fengari/src/lobject.js" {
  interface Value {
    readonly value: number
    setfltvalue(value: number): void
    setsvalue(value: unknown): void
  }
  const objects: {
    luaO_str2num(text: Uint8Array, result: Value): number
    luaO_tostring(state: unknown, value: Value): void
  }
  export default objects
}

declare module "fengari/src/lstring.js" {
  const strings: { luaS_newliteral(state: unknown, text: string): unknown }
  export default strings
}
