import { promisify } from "node:util"
import { setFlagsFromString } from "node:v8"
import { gunzip } from "node:zlib"
import { assetCache, type InterpreterAssets, packedAsset } from "./assets.ts"
import { wasm } from "./wasm/coroutine.ts"

const unpack = async (name: string): Promise<Buffer> => promisify(gunzip)(packedAsset(name))

let loading: Promise<void> | undefined

async function load({ module, snapshot }: InterpreterAssets): Promise<void> {
  // V8 would compile each function at its first call, in the thread that calls it.
  setFlagsFromString("--no-wasm-lazy-compilation")
  const [compiled, bytes] = await Promise.all([unpack(module).then((code) => wasm.compile(code)), unpack(snapshot)])
  assetCache.modules.set(module, compiled)
  assetCache.bytes.set(snapshot, bytes)
}

/**
 * Has other threads unpack and compile the interpreters that programs are about to start, and says whether they are still at it. A driver that runs
 * no event meanwhile keeps its thread free for requests. The events are the same either way.
 */
export function isPreloading(): boolean {
  const { wanted } = assetCache
  if (loading === undefined && wanted.size > 0) {
    const interpreters = [...wanted]
    // After a failure the program loads its interpreter itself, and meets the error.
    loading = Promise.allSettled(interpreters.map(load)).then(() => {
      for (const one of interpreters) wanted.delete(one)
      loading = undefined
    })
  }
  return loading !== undefined
}
