import { absolutePath, withSlashes } from "../../core/client-path.ts"
import { type ConvertContext, placeOf } from "./context.ts"

/**
 * Notes that warn of bind mounts of the project's own files, which `stack deploy` does not copy. They are not errors,
 * because nodes do not report which files they have.
 */
export function projectFileNotes({ config, documents }: ConvertContext, directory: string): ReadonlyArray<string> {
  return [...config.services].flatMap(([name, { volumes = [] }]) => {
    const own = volumes.filter(({ type, source = "" }, index) => {
      if (type !== "bind") return false
      if (`${withSlashes(source)}/`.startsWith(`${withSlashes(directory)}/`)) return true
      // The loaders have made the path absolute, so only its line in the file shows that it was relative, as in
      // ../shared.
      const line = placeOf(documents, ["services", name, "volumes", index, "source"]).source
      return line.match(/\.\.?(\/[^\s:"',}\]]*|(?=:))/g)?.some((path) => absolutePath(directory, path) === source)
    })
    if (own.length === 0) return []
    const paths = own.map(({ source }) => source).join(", ")
    return `${name} mounts ${paths}, which stack deploy does not copy. Use 'drydock deploy', put that on each node that can run it, or use a config`
  })
}
