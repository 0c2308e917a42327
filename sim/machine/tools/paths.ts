export const join = (path: string, name: string): string => `${path.endsWith("/") ? path : `${path}/`}${name}`

export const basename = (path: string): string => path.replace(/(.)\/+$/, "$1").replace(/^.*\/(?=.)/s, "")

export const dirname = (path: string): string => {
  const trimmed = path.replace(/(.)\/+$/, "$1")
  return trimmed.includes("/") ? trimmed.slice(0, trimmed.lastIndexOf("/")).replace(/\/+$/, "") || "/" : "."
}
