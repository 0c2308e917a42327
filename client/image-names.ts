/**
 * Display name of an image, without docker.io/, library/, and, if it has a tag, its digest. Invalid names are returned
 * unchanged.
 */
export function familiarImage(image: string): string {
  const match = /^([^@]+?):([\w][\w.-]{0,127})(?:@[a-z0-9]+(?:[.+_-][a-z0-9]+)*:[0-9a-f]{32,})?$/.exec(image)
  const [, name = "", tag = ""] = match ?? []
  if (match === null || !/^(?:[\w.:[\]-]+\/)?[a-z0-9._/-]+$/.test(name)) return image
  const familiarName = name.replace(/^(?:index\.)?docker\.io\//, "").replace(/^library\/(?=[^/]+$)/, "")
  return `${familiarName}:${tag}`
}

/** Display name with ":latest" if there is no tag or digest. IDs and invalid names are returned unchanged. */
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

/** Display name without the digest. */
export function familiarName(image: string): string {
  const bare = image.replace(/@[a-z0-9]+(?:[.+_-][a-z0-9]+)*:[0-9a-f]{32,}$/, "")
  if (/^[0-9a-f]{64}$/.test(bare) || !/^(?:[\w.:[\]-]+\/)?[a-z0-9._/-]+(?::[\w][\w.-]{0,127})?$/.test(bare))
    return image
  return bare.replace(/^(?:index\.)?docker\.io\//, "").replace(/^library\/(?=[^/]+$)/, "")
}

/** "registry:5000/web:2" is "registry:5000/web" with the tag "2". */
export function splitTag(image: string): readonly [name: string, tag: string | undefined] {
  const [, name = image, tag] = /^(.*):([^:/]+)$/.exec(image) ?? []
  return [name, tag]
}
