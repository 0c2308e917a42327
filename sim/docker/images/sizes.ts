/** The rough sizes in megabytes of each full image and of its slim and Alpine variants. Learners compare them. */
const megabytes: ReadonlyMap<string, readonly [full: number, slim: number, alpine: number]> = new Map([
  ["node", [1_130, 225, 160]],
  ["python", [1_020, 125, 50]],
  ["ruby", [1_000, 160, 90]],
  ["rust", [1_520, 810, 740]],
  ["golang", [850, 850, 220]],
  ["php", [530, 530, 105]],
  ["debian", [117, 75, 75]],
  ["nginx", [188, 12, 50]],
  ["httpd", [148, 148, 63]],
  ["redis", [117, 117, 41]],
  ["postgres", [432, 432, 275]],
])

/** An image's rough size in bytes, or undefined for a repository that is not in the table. */
export function knownSize(repository: string, tag: string): number | undefined {
  const [full, slim, alpine] = megabytes.get(repository) ?? []
  const plain = tag.includes("alpine") ? alpine : full
  const size = tag.includes("slim") ? slim : plain
  return size && size * 1_000_000
}
