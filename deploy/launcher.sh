#!/bin/sh
# Runs the Drover CLI from the release folder that contains this file. It may be called through a symlink.
# POSIX sh, with only those options that the GNU, BSD and BusyBox tools share.
#
# It uses the first of: $DROVER_NODE, the release's own Node, a recent enough `node` on PATH, and on Linux the Node in the
# agent archive. `--bundled-node` prints the path of the release's Node instead, for the coordinator.
set -eu

MIN_NODE=26.0.0

fail() { printf 'drover: %s\n' "$1" >&2; exit 1; }

find_folder() {
  self=$0
  while [ -L "$self" ]; do
    link=$(readlink -- "$self")
    case $link in /*) self=$link ;; *) self=$(dirname -- "$self")/$link ;; esac
  done
  FOLDER=$(CDPATH='' cd -P -- "$(dirname -- "$self")" && pwd)
}

# Succeeds if the program $1 is a recent enough Node. Sets FOUND to its version, or to nothing if it doesn't run.
is_usable() {
  FOUND=$("$1" --version 2>/dev/null </dev/null) || FOUND=''
  case $FOUND in v[0-9]*.[0-9]*.[0-9]*) ;; *) FOUND=''; return 1 ;; esac
  [ "$(major_minor "${FOUND#v}")" -ge "$(major_minor "$MIN_NODE")" ]
}

major_minor() { rest=${1#*.}; echo $((${1%%.*} * 1000 + ${rest%%.*})); }

# Prints why neither the release's Node nor one from nodejs.org runs on this Linux, or nothing.
system_problem() {
  glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null) || return 0
  if [ "$(getconf LONG_BIT)" = 32 ]; then
    echo 'This is a 32-bit system. Install a 64-bit one, such as Raspberry Pi OS (64-bit), or use another machine.'
  elif [ "${glibc#glibc 2.}" -lt 28 ] 2>/dev/null; then
    echo "This system has $glibc, and Node.js needs 2.28 or newer. Upgrade the system, or use another machine."
  fi
}

# Sets NODE to the release's Node. Fails on a system that it doesn't run on, such as macOS or Alpine.
find_bundled_node() {
  NODE=$FOLDER/node
  if [ -x "$NODE" ]; then "$NODE" --version >/dev/null 2>&1; return; fi
  case "$(uname -s) $(uname -m)" in
    'Linux x86_64') arch=amd64 ;;
    'Linux aarch64') arch=arm64 ;;
    *) return 1 ;;
  esac
  getconf GNU_LIBC_VERSION >/dev/null 2>&1 || return 1
  [ -z "$(system_problem)" ] || return 1
  for ARCHIVE in "$FOLDER"/assets/drover-agent-*-"$arch".tar.gz; do [ -f "$ARCHIVE" ] || return 1; done
  if [ ! -w "$FOLDER" ]; then
    # Root runs nothing that another user may have put into a cache.
    [ "$(id -u)" -ne 0 ] || fail "can't unpack Node.js, because $FOLDER is read-only. Copy that folder to a writable place."
    cache=${XDG_CACHE_HOME:-${HOME:-/nonexistent}/.cache}/drover
    NODE=$cache/node-$(cat "$FOLDER/NODE_VERSION")
    # Node looks for libatomic in the folder lib beside it.
    { mkdir -p "$cache" && ln -sfn "$FOLDER/lib" "$cache/lib"; } 2>/dev/null ||
      fail "can't unpack Node.js into $cache. Run this once: sudo drover --version"
  fi
  [ -x "$NODE" ] || unpack_node
  "$NODE" --version >/dev/null 2>&1
}

# Node.js would crash with a stack trace. Debian's policy has the first boolean, and Red Hat's the second.
check_selinux() {
  [ -e /sys/fs/selinux/enforce ] || return 0
  for setting in allow_execmem=1 deny_execmem=0; do
    if grep -qs "^[^${setting#*=}]" "/sys/fs/selinux/booleans/${setting%=*}" && ! "$NODE" -e 0 >/dev/null 2>&1; then
      fail "SELinux forbids executable memory, which Node.js needs. To allow it, run: sudo setsebool -P $setting"
    fi
  done
}

# Renames the file into place, because two commands may start at once.
unpack_node() {
  work=$(mktemp -d "$(dirname -- "$NODE")/.node.XXXXXX") || fail "can't unpack Node.js to $NODE. Free some space there."
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' HUP INT TERM
  { tar -xozf "$ARCHIVE" -C "$work" node && chmod 0755 "$work/node" && mv -f "$work/node" "$NODE"; } ||
    fail "can't unpack Node.js from $ARCHIVE to $NODE. It needs tar, gzip and 150 MB of free space."
  rm -rf "$work"
  trap - EXIT HUP INT TERM
}

find_node() {
  if [ -n "${DROVER_NODE:-}" ]; then
    NODE=$DROVER_NODE
    is_usable "$NODE" || fail "Drover needs Node.js $MIN_NODE or newer, but DROVER_NODE ($NODE) is ${FOUND:-not Node.js}.
Set it to the path of a newer one, or run: unset DROVER_NODE"
    return
  fi
  if [ -x "$FOLDER/node" ] && find_bundled_node; then return; fi
  NODE=node
  if is_usable node || find_bundled_node; then return; fi
  if [ -n "$FOUND" ]; then problem="$(command -v node) is $FOUND"; else problem='there is no working node on your PATH'; fi
  if [ "$(uname -s)" = Darwin ]; then source='with "brew install node"'; else source='with your package manager'; fi
  advice=$(system_problem)
  fail "Drover needs Node.js $MIN_NODE or newer, but $problem.
${advice:-Install it $source or from https://nodejs.org.} If you have Node.js elsewhere, set DROVER_NODE to its path."
}

# V8's compile cache saves a third of a command's time. It holds code, so its folder must be this user's, also under sudo.
use_compile_cache() {
  base=${XDG_CACHE_HOME:-${HOME:-/nonexistent}/.cache}
  # shellcheck disable=SC3067 # dash, bash and BusyBox all have -O.
  if [ -O "$base" ] || { [ ! -e "$base" ] && [ -O "${base%/*}" ]; }; then
    export DROVER_COMPILE_CACHE="${DROVER_COMPILE_CACHE:-$base/drover/compile-cache}"
  fi
}

find_folder
# In a chroot without /proc, Node finds its libatomic only with this.
export LD_ORIGIN_PATH="$FOLDER"
[ -f "$FOLDER/drover.cjs" ] ||
  fail "$FOLDER/drover.cjs is missing. Keep this file in its unpacked archive, and put a symlink to it on your PATH."
if [ "${1:-}" = --bundled-node ]; then
  if ! find_bundled_node; then
    advice=$(system_problem)
    fail "the coordinator needs Linux with glibc on amd64 or arm64. ${advice:+$advice }To install it on such a host, run: drover up HOST"
  fi
  check_selinux
  printf '%s\n' "$NODE"
  exit
fi
find_node
check_selinux
use_compile_cache
# A larger young generation saves most of a short command's garbage collections.
exec "$NODE" --min-semi-space-size=16 "$FOLDER/drover.cjs" "$@"
