/**
 * The files to add to a build context for a Dockerfile that is not part of it. As docker does, this lists the Dockerfile
 * in .dockerignore, so that the engine removes it before `COPY . .`. `patterns`: the context's .dockerignore, if it has one.
 */
export const addedDockerfile = (
  name: string,
  content: string,
  patterns: string | undefined,
): ReadonlyArray<readonly [name: string, text: string]> => [
  [name, content],
  [".dockerignore", `${patterns ?? ".dockerignore"}\n${name}\n`],
]
