// A task's container cannot have its service's `container_name`, but scripts look for it with `docker ps --filter
// name=`.

/**
 * Matches a filter pattern that is only a name, perhaps with anchors. Other patterns are left to the engine, since a
 * costly regular expression could block this process.
 */
const plainPattern = /^\^?(\/\??)?(\\?[.-]|\w)+\$?$/

/**
 * Extends the patterns of a name filter with the real name of each container whose `container_name` (`given`) matches.
 */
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
