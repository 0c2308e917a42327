const isFamiliar = /^[\w.-]+:[\w.-]+$/

/** The short form of a reference as Docker shows it, with a tag: "docker.io/library/nginx" is "nginx:latest". */
export function familiarName(image: string): string {
  if (isFamiliar.test(image)) return image
  const short = image.replace(/^(index\.)?docker\.io\//, "").replace(/^library\//, "")
  const bare = short.replace(/@sha256:[0-9a-f]+$/, "")
  if (bare !== short) return hasTag(bare) ? bare : short
  return hasTag(short) ? short : `${short}:latest`
}

const hasTag = (reference: string): boolean => reference.lastIndexOf(":") > reference.lastIndexOf("/")

/** A familiar name with its registry: "nginx:latest" is "docker.io/library/nginx:latest". */
export const fullName = (name: string): string =>
  /^[^/]*[.:][^/]*\/|^localhost\//.test(name) ? name : `docker.io/${name.includes("/") ? "" : "library/"}${name}`

export function repositoryOf(image: string): string {
  if (isFamiliar.test(image)) return image.slice(0, image.indexOf(":"))
  const name = familiarName(image).replace(/@.*$/, "")
  return hasTag(name) ? name.slice(0, name.lastIndexOf(":")) : name
}
