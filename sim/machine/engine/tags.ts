/** What official images are built on, and how: the words after the version in their tags. */
const variant =
  "alpine[\\d.]*|slim|bookworm|bullseye|buster|trixie|perl|otel|glibc|musl|uclibc|backports|trixie-slim|bookworm-slim|\\d{8}"

/** The tags that a well-known image may have: versions of these majors, its own words, variants of both. */
const tags = (majors: string, ...words: ReadonlyArray<string>): RegExp =>
  new RegExp(`^(?:${["latest", ...words, variant, `(?:${majors})(?:\\.\\d+){0,2}`].join("|")})(?:-(?:${variant}))*$`)

const wellKnown: ReadonlyMap<string, RegExp> = new Map([
  ["busybox", tags("1", "stable", "unstable")],
  ["alpine", tags("[23]", "edge")],
  ["debian", tags("[7-9]|1\\d", "stable", "oldstable", "testing", "unstable", "sid", "experimental", "forky")],
  ["ubuntu", tags("1[0-9]|2\\d", "rolling", "devel", "bionic", "focal", "jammy", "noble", "plucky", "questing")],
  ["hello-world", tags("0", "linux")],
  ["nginx", tags("[12]", "stable", "mainline")],
  ["httpd", tags("2")],
  ["redis", tags("[2-8]")],
  ["postgres", tags("[89]|1\\d")],
])

/** Whether a registry has a tag. Unknown repositories have every tag except those starting with "nosuch". */
export const hasSuchTag = (repository: string, tag: string): boolean =>
  !/^no-?such/i.test(tag) && (wellKnown.get(repository)?.test(tag) ?? true)
