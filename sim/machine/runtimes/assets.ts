import { gunzipSync } from "../../../core/platform/zlib.ts"
import { readAssetFile } from "./asset-files.ts"
import { wasm } from "./wasm/coroutine.ts"

function cached<A>(make: (name: string) => A): (name: string) => A {
  const made = new Map<string, A>()
  return (name) => {
    const value = made.get(name) ?? make(name)
    made.set(name, value)
    return value
  }
}

const unpack = (name: string): Buffer =>
  gunzipSync(readAssetFile(`${name.replace(/[/@]/g, "-")}.bin`), { maxOutputLength: 2 ** 26 })

/** An interpreter's snapshot or one of its modules, read when the first program needs it. */
export const asset: (name: string) => Buffer = cached(unpack)

export const wasmModule: (name: string) => object = cached((name) => new wasm.Module(unpack(name)))

/** What the build has made. */
export interface AssetIndex {
  readonly names: ReadonlyArray<string>
  /** The npm packages among them. */
  readonly packages: ReadonlyArray<{ readonly name: string; readonly version: string; readonly asset: string }>
}

const index = cached((name): AssetIndex => JSON.parse(unpack(name).toString()))
export const assetIndex = (): AssetIndex => index("index")
