const isFamiliar = /^[\w.-]+:[\w.-]+$/

/** Removes the optional prefixes of a Docker Hub name: "docker.io/library/nginx" becomes "nginx". */
export const withoutHub = (name: string): string =>
  name.replace(/^(?:index\.)?docker\.io\//, "").replace(/^library\/(?=[^/]+$)/, "")

/**
 * The short form of a reference as Docker shows it, with a tag or else a digest: "docker.io/library/nginx" is
 * "nginx:latest".
 */
export function familiarName(image: string): string {
  if (isFamiliar.test(image)) return image
  const short = withoutHub(image)
  const bare = short.replace(/@sha256:[0-9a-f]+$/, "")
  if (bare !== short) return hasTag(bare) ? bare : short
  return hasTag(short) ? short : `${short}:latest`
}

const hasTag = (reference: string): boolean => reference.lastIndexOf(":") > reference.lastIndexOf("/")

/** A name with its registry: "nginx:latest" is "docker.io/library/nginx:latest". */
export function fullName(image: string): string {
  const name = withoutHub(image)
  if (/^[^/]*[.:][^/]*\/|^localhost\//.test(name)) return image
  return `docker.io/${name.includes("/") ? "" : "library/"}${name}`
}

/** The registry of an image: "docker.io" for "nginx", and "registry:5000" for "registry:5000/web". */
export const registryHost = (image: string): string => fullName(image).replace(/\/.*/, "")

export function repositoryOf(image: string): string {
  if (isFamiliar.test(image)) return image.slice(0, image.indexOf(":"))
  const name = familiarName(image).replace(/@.*$/, "")
  return hasTag(name) ? name.slice(0, name.lastIndexOf(":")) : name
}

/**
 * The display name of an image with a tag: without docker.io/, library/ and its digest. A name without a tag, or an
 * invalid one, is returned unchanged.
 */
export function familiarImage(image: string): string {
  const match = /^([^@]+?):([\w][\w.-]{0,127})(?:@[a-z0-9]+(?:[.+_-][a-z0-9]+)*:[0-9a-f]{32,})?$/.exec(image)
  const [, name = "", tag = ""] = match ?? []
  if (match === null || !/^(?:[\w.:[\]-]+\/)?[a-z0-9._/-]+$/.test(name)) return image
  return `${withoutHub(name)}:${tag}`
}

/**
 * The display name of an image, with ":latest" added if it has no tag. IDs, names with a digest and invalid names are
 * returned unchanged.
 */
export function taggedImage(image: string): string {
  if (
    image === "" ||
    /^[0-9a-f]{64}$/.test(image) ||
    image.includes("@") ||
    !/^[\w.:[\]-]+(\/[a-z0-9._-]+)*(:[\w][\w.-]*)?$/.test(image)
  )
    return image
  return familiarImage(/:[^/]+$/.test(image) ? image : `${image}:latest`)
}

/**
 * The display name of an image, without docker.io/, library/ and its digest. IDs and invalid names are returned
 * unchanged.
 */
export function displayName(image: string): string {
  const bare = image.replace(/@[a-z0-9]+(?:[.+_-][a-z0-9]+)*:[0-9a-f]{32,}$/, "")
  if (/^[0-9a-f]{64}$/.test(bare) || !/^(?:[\w.:[\]-]+\/)?[a-z0-9._/-]+(?::[\w][\w.-]{0,127})?$/.test(bare))
    return image
  return withoutHub(bare)
}

/** Splits off an image's tag: "registry:5000/web:2" gives "registry:5000/web" and "2". */
export function splitTag(image: string): readonly [name: string, tag: string | undefined] {
  const [, name = image, tag] = /^(.*):([^:/]+)$/.exec(image) ?? []
  return [name, tag]
}
