import { gunzipSync } from "../../../core/platform/zlib.ts"
import { readAssetFile } from "./asset-files.ts"
import { wasm } from "./wasm/coroutine.ts"

function cached<A>(make: (name: string) => A, made = new Map<string, A>()): (name: string) => A {
  return (name) => {
    const value = made.get(name) ?? make(name)
    made.set(name, value)
    return value
  }
}

/** The assets that an interpreter starts from. */
export interface InterpreterAssets {
  readonly module: string
  readonly snapshot: string
}

/** What has been loaded, and the interpreters that programs are about to start: `preloader.ts` may fill in the former for the latter. */
export const assetCache = {
  bytes: new Map<string, Buffer>(),
  modules: new Map<string, object>(),
  wanted: new Set<InterpreterAssets>(),
}

export const packedAsset = (name: string): Uint8Array => readAssetFile(`${name.replace(/[/@]/g, "-")}.bin`)

const unpack = (name: string): Buffer => gunzipSync(packedAsset(name), { maxOutputLength: 2 ** 26 })

/** An interpreter's snapshot or one of its modules, read when the first program needs it. */
export const asset: (name: string) => Buffer = cached(unpack, assetCache.bytes)

export const wasmModule: (name: string) => object = cached((name) => new wasm.Module(unpack(name)), assetCache.modules)

/** Tells that a program will start this interpreter in a later event. */
export function announce(interpreter: InterpreterAssets): void {
  if (!assetCache.modules.has(interpreter.module)) assetCache.wanted.add(interpreter)
}

/** What the build has made. */
export interface AssetIndex {
  readonly names: ReadonlyArray<string>
  /** The npm packages among them. */
  readonly packages: ReadonlyArray<{ readonly name: string; readonly version: string; readonly asset: string }>
}

const index = cached((name): AssetIndex => JSON.parse(unpack(name).toString()))
export const assetIndex = (): AssetIndex => index("index")
