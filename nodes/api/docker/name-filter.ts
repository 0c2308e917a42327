// A task's container cannot have its service's `container_name`, but scripts look for it with `docker ps --filter name=`.

/**
 * Matches a pattern that is only a name, perhaps with anchors. Other patterns are left to the engine, since they could
 * keep this process busy.
 */
const plainPattern = /^\^?(\/\??)?(\\?[.-]|\w)+\$?$/

/** Adds a pattern for each container whose `container_name` matches. */
export function withTaskNames(
  patterns: ReadonlyArray<string>,
  containers: ReadonlyArray<{ readonly name: string; readonly given: string | undefined }>,
): ReadonlyArray<string> {
  const plain = patterns.filter((text) => text.length <= 255 && plainPattern.test(text)).map((text) => new RegExp(text))
  const found = containers.filter(
    ({ given }) => given && plain.some((pattern) => pattern.test(given) || pattern.test(`/${given}`)),
  )
  return [...patterns, ...found.map(({ name }) => `^/?${name.replace(/^\//, "")}$`)]
}
