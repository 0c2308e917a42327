/** GNU's long options by tool, each with its letter. A colon says that it takes a value. */
const table: Readonly<Record<string, string>> = {
  mkdir: "parents=p mode=m: verbose=v",
  "rm cp mv": "recursive=r force=f archive=a verbose=v no-clobber=n target-directory=t:",
  ln: "symbolic=s force=f no-dereference=n",
  "chmod chown chgrp": "recursive=R",
  ls: "all=a almost-all=A directory=d human-readable=h recursive=R",
  "head tail": "lines=n: bytes=c: quiet=q",
  wc: "lines=l words=w bytes=c",
  cut: "delimiter=d: fields=f: characters=c:",
  sort: "reverse=r unique=u numeric-sort=n version-sort=V",
  tr: "delete=d squeeze-repeats=s complement=c",
  tee: "append=a",
  "grep egrep fgrep":
    "quiet=q silent=q ignore-case=i invert-match=v count=c only-matching=o extended-regexp=E fixed-strings=F perl-regexp=P recursive=r line-number=n word-regexp=w line-regexp=x regexp=e: max-count=m:",
  sed: "in-place=i expression=e: file=f: quiet=n regexp-extended=E",
  stat: "format=c:",
  base64: "decode=d wrap=w:",
  "md5sum sha1sum sha256sum sha512sum": "check=c status=s",
  "readlink realpath": "canonicalize=f",
  mktemp: "directory=d",
  id: "user=u group=g groups=G name=n",
  uname: "all=a machine=m kernel-name=s kernel-release=r",
  date: "utc=u",
}

const byTool: ReadonlyMap<string, ReadonlyMap<string, string>> = new Map(
  Object.entries(table).flatMap(([tools, pairs]) => {
    const letters = new Map(pairs.split(" ").map((pair) => [`--${pair.replace(/=.*/, "")}`, pair.replace(/.*=/, "-")]))
    return tools.split(" ").map((name) => [name, letters] as const)
  }),
)

/** A tool's arguments, with the letters that the simulated tools know in the place of long options. */
export function withShortOptions(name: string, args: ReadonlyArray<string>): ReadonlyArray<string> {
  const letters = byTool.get(name)
  if (letters === undefined) return args
  const end = args.includes("--") ? args.indexOf("--") : args.length
  return args.flatMap((word, at) => {
    const [long = "", value] = at < end && args[at - 1] !== "-e" ? word.split(/=(.*)/s) : []
    const short = letters.get(long)
    if (short === undefined) return word
    return short.endsWith(":") && value !== undefined ? [short.slice(0, 2), value] : short.slice(0, 2)
  })
}
