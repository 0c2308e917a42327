#!/usr/bin/env bash
# Installs Node for Windows into /opt/node-windows, and the part of wine that it needs into /opt/node-wine, for
# test/install/hosts/windows.test.ts. All of wine takes 650 MB, and copies as much for each test. Needs Debian 12 and micromamba.
set -euo pipefail
node=/opt/node-windows wine=/opt/node-wine
[ -f "$node/node.exe" ] || micromamba create -y -q -p "$node" --platform win-64 -c conda-forge --no-deps nodejs=22 >/dev/null
[ ! -d "$wine" ] || exit 0

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
download() { apt-get -qq -o APT::Sandbox::User=root download libwine wine64 libz-mingw-w64 libunwind8; }
download || { apt-get -qq update && download; }

# With WINEDEBUG=err+module, wine names a library that it lacks.
needed=(
  {cmd,conhost,reg,rundll32,services,start,wineboot}.exe
  {advapi32,apisetschema,bcrypt,combase,crypt32,dbghelp,dnsapi,gdi32,imm32,iphlpapi,kernel32,kernelbase,msacm32,msvcrt,nsi,ntdll}.dll
  {newdev,ole32,oleaut32,atl100,powrprof,psapi,rpcrt4,rsaenh,sechost,setupapi,shcore,shell32,shlwapi,ucrtbase,user32,userenv,version,win32u,winmm,ws2_32}.dll
)
libraries=./usr/lib/x86_64-linux-gnu/wine
dpkg-deb --fsys-tarfile libwine_*.deb | tar -x ./usr/share/wine "$libraries/x86_64-unix" "${needed[@]/#/$libraries/x86_64-windows/}"
for package in {wine64,libz-mingw-w64,libunwind8}_*.deb; do dpkg-deb --extract "$package" .; done

# Marks zlib as wine's own, as libwine's postinst does.
zlib=$libraries/x86_64-windows/zlib1.dll
cp usr/x86_64-w64-mingw32/lib/zlib1.dll "$zlib"
printf 'Wine builtin DLL' | dd of="$zlib" bs=32 seek=2 conv=notrunc,sync status=none
ln -s wineserver64 usr/lib/wine/wineserver
mv usr "$wine"
