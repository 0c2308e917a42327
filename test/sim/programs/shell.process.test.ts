import { readdirSync, readFileSync } from "node:fs"
import { describe, expect, test } from "vitest"
import { runSimulated } from "../docker/small-kernel.ts"
import { busybox, runReal } from "./busybox.ts"

const scripts: ReadonlyArray<string> = [
  `echo a; echo 'b  c' "d  $HOME"; echo a\\ b`,
  `x="a b  c"; echo $x; echo "$x"; for i in $x; do echo "[$i]"; done`,
  `x=a:b::c; IFS=:; for i in $x; do echo "[$i]"; done; set -- $x; echo $#`,
  `set -- "a b" c; for i in "$@"; do echo "[$i]"; done; for i in "$*"; do echo "[$i]"; done; echo $#; shift; echo $1`,
  `set --; for i in "$@"; do echo no; done; echo "$#-$@-"; echo \${1-none}`,
  `echo \${x:-d} \${x-d2}; x=; echo "\${x:-d}" "\${x-d2}" \${x:+set} "\${x+set}"; : \${y:=new}; echo $y`,
  `p=/a/b/file.tar.gz; echo \${p##*/} \${p#*/} \${p%.*} \${p%%.*} \${#p}`,
  `x='a*b'; echo \${x#a\\*}; echo \${x%"*b"}`,
  `touch b.txt a.txt .hidden c.log; echo *.txt; echo *; echo "*.txt"; echo [ab].*; echo nothing*`,
  `echo $((1 + 2 * 3)) $((10 / 3)) $((10 % 3)) $((1 << 4)) $((5 > 3 && 2 > 1)) $((x = 4)) $x $((x++)) $x $((-7 / 2))`,
  `i=0; while [ $i -lt 5 ]; do i=$((i+1)); [ $i = 2 ] && continue; [ $i = 4 ] && break; echo $i; done; echo end $i`,
  `i=3; until [ $i -eq 0 ]; do echo $i; i=$((i-1)); done`,
  `case hello in h*o) echo one;; *) echo two;; esac; case x in a|x) echo ax;; esac; case "a b" in "a b") echo q;; esac`,
  `f() { echo "f $1 $#"; return 3; }; f a b; echo $?; g() { local v=in; echo $v; }; v=out; g; echo $v`,
  `false || echo or; true && echo and; ! true; echo $?; false; echo $?`,
  `(exit 3); echo $?; (cd /; pwd); x=1; (x=2); echo $x`,
  `echo one | cat; printf 'b\\na\\n' | sort | head -n 1; echo x | (read y; echo "[$y]")`,
  `x=$(echo a; echo b); echo "$x"; echo \`echo old\`; y=$(printf 'a\\n\\n\\n'); echo "[$y]"`,
  `cat <<E\nhello $HOME $(echo sub)\n\\$no\nE\ncat <<'E'\nraw $HOME\nE\ncat <<-E\n\t\ttabs\n\tE`,
  `echo out > f; echo more >> f; cat f; cat < f; wc -l < f; echo err >&2; ls nosuch 2>/dev/null; echo $?`,
  `{ echo a; echo b >&2; } > both 2>&1; cat both`,
  `set -- a b; f() { break; }; for i in 1 2; do f x; echo $i; done; echo $1`,
  `v=0; f() { local v=1; continue; }; for i in 1 2; do f; echo $v; done; echo $v`,
  `A=1; f() { break; }; for i in 1 2; do A=2 f; echo $A; done; echo $A`,
  `v=0; f() { local v=1; trap 'echo $v $1 $A' EXIT; exit 3; }; set -- a; A=2 f x`,
  `v=0; set -e; f() { local v=1; false; }; trap 'echo $v $1' EXIT; f x`,
  `v=0; f() { local v=1; echo \${nosuch?no}; }; trap 'echo $v $1' EXIT; f x`,
  `cat <(echo a) <(echo b) <(echo c)`,
  `for i in 1 2 3; do cat <(echo a$i) <(echo b$i); done`,
  `while read x; do cat <(echo $x) <(echo y); done < <(echo 1; echo 2); cat <(echo z) <(echo w)`,
  `f() { cat $1 <(echo in); }; f <(echo out); cat <(echo z) <(echo w)`,
  `exec 3> three; echo to3 >&3; exec 3>&-; cat three`,
  `{ exec > f; echo a; } > g; echo b; cat f g; h() { exec 2> e; echo c >&2; }; h 2> i; cat e i; echo d`,
  `set -e; true; false; echo never`,
  `set -e; if false; then :; fi; false || true; ! true; echo reached; (exit 4); echo never`,
  `set -u; echo \${x:-ok}; echo $x; echo never`,
  `trap 'echo bye $?' EXIT; echo hi; exit 5`,
  `trap 'echo got' USR1; kill -USR1 $$; echo after`,
  `sleep 0.1 & wait $!; echo $?; (exit 7) & wait $!; echo $?`,
  `sh -c 'kill -9 $$'; echo $?; sh -c 'exit 300'; echo $?`,
  `nosuch; echo $?; /nosuch; echo $?; /tmp; echo $?`,
  `eval 'x=5; echo $x'; eval "echo \\$x"; . /dev/null; echo 'y=7' > s; . ./s; echo $y`,
  `a=1 b=2 env | grep -E '^[ab]=' | sort; a=3 sh -c 'echo $a'; echo "[$a]"; export c=9; sh -c 'echo $c'`,
  `while read -r a b; do echo "$b $a"; done <<E\n1 2 3\nx  y\n\\a b\nE`,
  `printf '%s-%s\\n' a b c; printf '%05d|%5s|%-5s|%x\\n' 42 ab cd 255; printf '%%\\t.\\n'; printf '%.2f\\n' 3.14159`,
  `echo -n no; echo; echo -e 'a\\tb'; echo 'a\\tb'`,
  `while getopts ab:c o -a -b val -c rest; do echo "$o $OPTARG"; done; echo $OPTIND`,
  `: \${must:?is needed}; echo never`,
  `command -v echo cat nosuch; echo $?; type cd | head -n 1`,
  `set -- a b c; echo "$2" \${3} $#; set -x; echo traced "a b"; x=1`,
  `if [ -f nosuch ]; then echo y; elif [ -d /tmp ]; then echo dir; else echo n; fi; [ a = a -a 1 -lt 2 ]; echo $?; [ ! -e nosuch ]; echo $?`,
  `x=5; [ "$x" -gt 3 ] && echo big; test -z "" && echo empty; [ "a" != "b" ] && echo differ; [ -n "" ]; echo $?; [ x -eq 1 ]; echo $?`,
  `echo 'a b c' | { read x y; echo "$y"; }; echo "a,b" | { IFS=, read x y; echo "$y"; }`,
  `for i in 1 2 3; do for j in 1 2; do [ $j = 2 ] && continue 2; [ $i = 3 ] && break 2; echo $i$j; done; done`,
  `readonly r=1; r=2; echo never`,
  `cd /nosuch; echo $?; cd /; pwd; cd - >/dev/null; echo $OLDPWD`,
  `x='$HOME'; echo "$x" \\$x "\\$x" '$x'; echo "a\\"b" 'a"b' "it's"`,
  `f() { [ "$1" -le 0 ] && return; echo $1; f $(($1 - 1)); }; f 3`,
  `echo a b c | xargs -n 1 echo x; seq 3 | xargs; printf 'a\\nb\\n' | xargs -I{} echo "<{}>"`,
  `if true; then`,
  `echo $((1/0)); echo never`,
  `x=abc; echo \${x:1:1} \${x/b/X}; y="a b c"; echo "\${y// /_}"`,
  `for s in 'a=(1 2)' 'cat <<< a' 'a=b; echo \${a^^}' 'declare a' '[[ a == a ]]'; do sh -c "$s" 2> /dev/null; echo $?; done`,
  `unset x; x=1; unset x; echo "[\${x}]"; f() { :; }; unset -f f; f 2>/dev/null; echo $?`,
]

describe.runIf(busybox)("the simulated shell does what busybox's does", () => {
  test.each(scripts)("%s", (script) => {
    const { stdout, stderr, exitCode } = runSimulated(["sh", "-c", script])
    const real = runReal(script)
    expect({ stdout, stderr, exitCode }).toEqual(real)
  })
})

/** Start-up scripts in the manner of official images. The second line may have the arguments of the container. */
const entrypoints = "test/sim/programs/entrypoints"

describe.runIf(busybox)("a start-up script ends as with busybox", () => {
  test.each(readdirSync(entrypoints))("%s", (name) => {
    const script = readFileSync(`${entrypoints}/${name}`, "utf8")
    const args: ReadonlyArray<string> = JSON.parse(/^# arguments: (.*)$/m.exec(script)?.[1] ?? "[]")
    const write = `cat > entry.sh <<'WHOLE_SCRIPT'\n${script}WHOLE_SCRIPT\nchmod +x entry.sh\nexec sh ./entry.sh "$@"`
    const { stdout, stderr, exitCode } = runSimulated(
      ["sh", "-c", write, ...(args.length > 0 ? ["sh", ...args] : [])],
      { directory: "/srv" },
    )
    expect({ stdout, stderr, exitCode }).toEqual(runReal(write, "", args))
  })
})
