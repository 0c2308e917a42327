/** GNU's long options by tool, each with its letter. A colon says that it takes a value, a question mark that it may. */
const table: Readonly<Record<string, string>> = {
  mkdir: "parents=p mode=m: verbose=v",
  "rm cp mv":
    "recursive=r force=f archive=a verbose=v no-clobber=n target-directory=t: no-target-directory=T update=u preserve=p dereference=L",
  ln: "symbolic=s force=f no-dereference=n relative=r verbose=v",
  install: "directory=d mode=m: owner=o: group=g: target-directory=t:",
  "chmod chown chgrp": "recursive=R verbose=v changes=c silent=f quiet=f",
  ls: "all=a almost-all=A directory=d human-readable=h recursive=R reverse=r classify=F ignore=I: dereference=L numeric-uid-gid=n",
  du: "summarize=s human-readable=h max-depth=d: all=a total=c bytes=b block-size=B: dereference=L one-file-system=x null=0 count-links=l",
  df: "human-readable=h portability=P print-type=T block-size=B:",
  cat: "number=n show-all=A show-ends=E show-tabs=T number-nonblank=b squeeze-blank=s",
  "head tail": "lines=n: bytes=c: quiet=q silent=q verbose=v follow=f zero-terminated=z",
  wc: "lines=l words=w bytes=c chars=m max-line-length=L",
  cut: "delimiter=d: fields=f: characters=c: bytes=b: only-delimited=s zero-terminated=z",
  sort: "reverse=r unique=u numeric-sort=n version-sort=V human-numeric-sort=h ignore-case=f key=k: field-separator=t: output=o: stable=s check=c zero-terminated=z general-numeric-sort=g ignore-leading-blanks=b random-sort=R month-sort=M dictionary-order=d ignore-nonprinting=i merge=m buffer-size=S: temporary-directory=T:",
  uniq: "count=c repeated=d unique=u ignore-case=i skip-fields=f: skip-chars=s: check-chars=w: zero-terminated=z all-repeated=D",
  tr: "delete=d squeeze-repeats=s complement=c truncate-set1=t",
  seq: "separator=s: equal-width=w format=f:",
  nl: "body-numbering=b: number-width=w: number-separator=s: starting-line-number=v: line-increment=i: number-format=n:",
  tac: "separator=s:",
  od: "address-radix=A: format=t: skip-bytes=j: read-bytes=N: output-duplicates=v width=w:",
  paste: "serial=s delimiters=d: zero-terminated=z",
  fold: "width=w: spaces=s bytes=b",
  split: "lines=l: bytes=b: number=n: suffix-length=a:",
  basename: "suffix=s: multiple=a zero=z",
  tee: "append=a ignore-interrupts=i",
  cmp: "quiet=s silent=s bytes=n:",
  diff: "brief=q recursive=r new-file=N text=a ignore-all-space=w ignore-space-change=b ignore-blank-lines=B ignore-case=i ignore-trailing-space=Z report-identical-files=s exclude=x: label=L: minimal=d",
  "grep egrep fgrep":
    "quiet=q silent=q ignore-case=i invert-match=v count=c only-matching=o extended-regexp=E fixed-strings=F perl-regexp=P recursive=r line-number=n word-regexp=w line-regexp=x regexp=e: max-count=m: file=f: files-with-matches=l files-without-match=L with-filename=H no-filename=h no-messages=s text=a after-context=A: before-context=B: context=C: null-data=z null=Z byte-offset=b dereference-recursive=R directories=d: devices=D: basic-regexp=G binary=U",
  sed: "in-place=i? expression=e: file=f: quiet=n silent=n regexp-extended=E null-data=z separate=s unbuffered=u",
  tar: "create=c extract=x get=x list=t file=f: directory=C: gzip=z gunzip=z verbose=v to-stdout=O files-from=T: exclude-from=X:",
  "gzip gunzip": "decompress=d stdout=c keep=k test=t",
  stat: "format=c: dereference=L file-system=f",
  truncate: "size=s: no-create=c reference=r:",
  base64: "decode=d wrap=w: ignore-garbage=i",
  "md5sum sha1sum sha256sum sha512sum": "check=c status=s binary=b text=t zero=z",
  "readlink realpath":
    "canonicalize=f canonicalize-missing=m canonicalize-existing=e no-newline=n zero=z quiet=q silent=s verbose=v",
  mktemp: "directory=d dry-run=u quiet=q",
  id: "user=u group=g groups=G name=n",
  uname: "all=a machine=m kernel-name=s kernel-release=r",
  date: "utc=u universal=u date=d: reference=r: set=s: rfc-email=R",
  touch: "date=d: reference=r: no-create=c",
  rmdir: "parents=p",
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
    if (short.endsWith("?")) return short.slice(0, 2) + (value ?? "")
    return short.endsWith(":") && value !== undefined ? [short.slice(0, 2), value] : short.slice(0, 2)
  })
}
