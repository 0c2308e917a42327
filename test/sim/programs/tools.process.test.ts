import { describe, expect, test } from "vitest"
import { runSimulated } from "../docker/small-kernel.ts"
import { busybox, runReal } from "./busybox.ts"

const text = "printf 'one 1 x\\ntwo 2 y\\nthree 3 x\\n'"
const table: ReadonlyArray<string> = [
  `echo '{"a": "b"}' | xargs -I{} echo {}; echo ab > f; hexdump -C f f; printf 'word' | strings`,
  `${text} | grep -e one -e three; grep -s x nosuch; echo $?; seq 9 | grep -A1 -e 2 -e 7; echo a > f; grep -r a f`,
  `printf 'a\\tb\\r\\n\\303\\n' > f; cat -A f; cat -v f; cat -e f; printf 'a\\n\\nb\\n' | nl; ${text} | wc -L; seq 4 | paste - -`,
  `seq 3 > f; head -v -n1 f; head -c -2 f; sed -ni.old 2p f; cat f f.old; printf 'b\\0a\\0' | sort -z | tr '\\0' ,; seq 3 | sort -c; echo $?`,
  `mkdir a b; touch a/x a/y.log; tar -czf t.tgz a; tar tzf t.tgz | sort; echo 1 > a/x; tar cf - a | tar xOf - a/x; gunzip t.tgz; ls`,
  `mkdir a b; touch a/x y z; cp -rT a b; ln -s ../y ../z b; ls b; chmod 700 -R a; stat -c %a a/x; basename -s .c p/q.c r.c; cp -v y w; rm -v w`,
  `echo abcdef > f; dd if=f bs=2 skip=1 count=1 status=none; printf X | dd of=f bs=1 seek=2 conv=notrunc status=none; cat f`,
  `touch -t 202001020304 f; touch -r f g; stat -c %Y g; echo new > h; cp -u g h; cat h; find . -name no '(' -print ')' -or -name h -print`,
  `${text} | grep x; ${text} | grep -v x; ${text} | grep -c x; ${text} | grep -n 't.*e'; ${text} | grep -q zzz; echo $?`,
  `${text} | grep -E '^(one|two)'; ${text} | grep -o '[0-9]'; ${text} | grep -i ONE; ${text} | grep -w 'on'; echo $?`,
  `echo 'a+b' > f; grep 'a+b' f; grep -F 'a+b' f nosuch; echo $?; grep -l a f; grep 'a\\+b' f; echo $?; grep '[[:alpha:]]+' f`,
  `${text} | sed 's/o/0/'; ${text} | sed 's/[a-z]/X/g'; ${text} | sed -n '2p'; ${text} | sed '1d'; ${text} | sed '$d'`,
  `${text} | sed -n '/two/,$p'; ${text} | sed '/one/,/two/d'; ${text} | sed 's/\\(.*\\) \\(.\\) .*/\\2-\\1/'; ${text} | sed -E 's/(o)(n)/\\2\\1/'`,
  `${text} > f; sed -i 's/one/ONE/; s/^two.*/2/' f; cat f; sed -i.bak 1d f; cat f f.bak; sed 's|/a/b|c|' <<E\n/a/b/d\nE`,
  `${text} | sed -e '1i\\\nfirst' -e '$a\\\nlast' -e 's/x$//'; ${text} | sed 's/&/and/; s/two/[&]/'; ${text} | sed '2q'`,
  `${text} | sed ':a;N;$!ba;s/\\n/,/g'; ${text} | sed -n '$='; ${text} | sed 'n;d'; ${text} | sed '1!G;h;$!d'; ${text} | sed y/ox/0X/`,
  `${text} | sed -n 's/o/0/2p;t;s/$/ kept/p'; ${text} | sed 's/e/E/2;T;s/^/changed /'; ${text} | sed 's/[a-z]/X/2'`,
  `printf 'a\\r\\nb\\r\\n' > f; sed 's/.$//' f; sed 's/\\r$//' f; grep -c '^a.$' f; tr -d '\\r' < f; unix2dos < f | dos2unix | od -c`,
  `${text} | awk '{print $2}'; ${text} | awk '{print $NF, NR}'; ${text} | awk -F' ' '/x/ {n += $2} END {print n}'`,
  `${text} | awk 'NR==2'; ${text} | awk '$2 > 1 {print $1 "-" $3}'; ${text} | awk '{a[$3]++} END {print a["x"], length(a)}'`,
  `awk 'BEGIN {for (i = 0; i < 3; i++) printf "%d;", i; print ""; while (j < 2) j++; print j, 1/4, 10 % 3, "a" "b"}'`,
  `awk 'BEGIN {s = "hello"; print toupper(s), substr(s, 2, 3), index(s, "l"), length(s); gsub(/l/, "L", s); print s; n = split("a:b:c", p, ":"); print n, p[2]}'`,
  `echo 'a,b,c' | awk -F, -v OFS=- '{$1 = $1; print; print $2; exit 3}'; echo $?; awk 'function f(x) {return x * 2} BEGIN {print f(4)}'`,
  `echo 'k = v' | awk -F' *= *' '{print $1 "|" $2}'; printf '3\\n1\\n' | awk '{s += $1; if ($1 > m) m = $1} END {print s / NR, m}'`,
  `awk 'BEGIN {a[1] = "yes"; print a[2 > 1]; print length(a), (2 > 1)}'`,
  `printf '3 c\\n1 a\\n2 b\\n10 d\\n' | sort; printf '3 c\\n1 a\\n2 b\\n10 d\\n' | sort -n; printf '3 c\\n1 a\\n' | sort -k2 -r; printf 'b\\na\\nb\\n' | sort -u`,
  `printf 'a\\na\\nb\\na\\n' | uniq; printf 'a\\na\\nb\\n' | uniq -c; printf 'a\\na\\nb\\n' | uniq -d`,
  `echo a:b:c | cut -d: -f2; echo a:b:c | cut -d: -f1,3; echo abcdef | cut -c2-4; echo a:b:c | cut -d: -f2-; echo plain | cut -d: -f2 -s`,
  `echo hello | tr a-y b-z; echo 'a  b' | tr -s ' '; echo abc | tr -d b; echo 'Ab' | tr '[:lower:]' '[:upper:]'; echo a1b2 | tr -cd '0-9'; echo`,
  `seq 5 | head -n 2; seq 5 | tail -n 2; seq 5 | head -2; seq 5 | tail -n +4; seq 5 | head -n -3; printf abcdef | head -c 3; printf abcdef | tail -c 2`,
  `printf 'a b\\nc\\n' | wc -l; printf 'a b\\nc\\n' | wc -w; printf 'a b\\nc\\n' | wc -c; printf 'a b\\nc\\n' > f; wc -l f; wc f`,
  `mkdir -p a/b/c; ls a; touch a/f; ls -1 a; rm -r a/b; ls a; mkdir a; echo $?; rmdir a; rm nosuch; echo $?; rm -f nosuch; echo $?`,
  `echo x > f; cp f g; cat g; mv g h; ls; ln -s h l; cat l; readlink l; cp -r . ../$$.d; ls ../$$.d; rm -r ../$$.d; cat nosuch; echo $?`,
  `mkdir d; touch d/a.txt d/b.log; find d | sort; find d -name '*.txt'; find d -type f | wc -l; find d -name '*.log' -exec echo found {} ';'; find d -type d`,
  `touch f; chmod 640 f; stat -c %a f; chmod u+x,g-r f; stat -c %A f; chmod a=r f; stat -c %a f; [ -x f ]; echo $?`,
  `basename /a/b.c .c; dirname /a/b/c; dirname x; basename /; expr 3 + 4; expr 5 '>' 3; expr abc : 'a\\(.\\)'; expr 10 / 3 '*' 2`,
  `date -u -d @0 +%Y-%m-%dT%H:%M:%S; echo aGk= | base64 -d; echo; printf hi | base64; printf hi | md5sum; printf hi | sha256sum`,
  `yes | head -n 2; seq 2 2 6; seq 3 -1 1; seq -w 9 10; seq -s, 3; echo abc | rev; printf 'a\\nb\\n' | tac; printf 'a\\nb\\n' | paste -s -d,`,
  `echo a | tee f g; cat f g; echo b | tee -a f > /dev/null; cat f; printf 'a\\nb\\n' | nl; true | xargs echo none`,
  `mkdir d out; echo a > d/f; tar cf d.tar d; tar tf d.tar; tar czf d.tgz -C d .; tar xzf d.tgz -C out; cat out/f; tar cf - d | tar xvf - -C out; tar xf nosuch; echo $?`,
  `echo hello > f; gzip f; ls; zcat f.gz; gunzip f.gz; cat f; gzip -c f | gzip -dc; gunzip nosuch.gz; echo $?`,
  `busybox echo hi; busybox sh -c 'echo in'; busybox nosuch; echo $?; setsid echo a; su -c 'echo root'`,
  `timeout 5 sh -c 'echo in; exit 3'; echo $?; echo 'a b' | xargs sh -c 'echo $2 $1' x; printf 'a \\t\\n\\001"' | od -c; echo hello | hexdump -C`,
  `seq 9 > f; hexdump f; hexdump -n 8 -e '2/4 "%08X" 1 "\\n"' f; xxd f; xxd -p f | xxd -r -p; od -An -N4 -tx1 /dev/zero`,
  `seq 20 > f; sed '2d;16s/$/x/' f > g; diff f g; diff -U1 g f; du -m f; du -h f`,
  `(umask 077; echo a > f; mkdir d); stat -c %a f d; (umask 002; echo b > g); stat -c %a g`,
  `env -i A=1 sh -c 'echo $A'; printenv HOME; id -u; pwd | grep -c /; which sh > /dev/null; echo $?; timeout 5 echo quick`,
]

describe.runIf(busybox)("the simulated tools do what busybox's do", () => {
  test.each(table)("%s", (script) => {
    const { stdout, exitCode } = runSimulated(["sh", "-c", script], { directory: "/srv" })
    const real = runReal(script)
    expect({ stdout, exitCode }).toEqual({ stdout: real.stdout, exitCode: real.exitCode })
  })
})
