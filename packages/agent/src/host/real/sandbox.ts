// Runs a program on a pod's folder in a chroot, because the pod can replace a folder with a symlink at any moment.
import { TOOL_FOLDERS } from '../tools.ts'

export const SANDBOX_ENV = { PATH: TOOL_FOLDERS.join(':'), LANG: 'C', HOME: '/nonexistent' } as const

export type Sandbox = {
  readonly jail: string
  /** In order. Neither path may have a symlink in it. The file systems that are mounted below it come with it. */
  readonly mounts: readonly { readonly from: string; readonly to: string; readonly isReadOnly: boolean }[]
}

/**
 * The script checks each folder after it has been entered, and mounts that directory instead of the path. In
 * the chroot, a symlink can reach no host files except the program, the loader and their libraries. A program
 * in /bin is the host's, and any other is in the jail.
 */
const SCRIPT = `set -e
jail=$(cd -P "$1" && pwd -P) program=$2
shift 2
case $program in /bin/*) own=$program file=$program ;; *) own= file=$jail$program ;; esac
for library in $own $(ldd /bin/sh "$file" 2>/dev/null | grep -o '/[^ ]* (' | tr -d '(' | sort -u); do
  mkdir -p "$jail\${library%/*}"
  touch "$jail$library"
  mount --bind -o ro "$library" "$jail$library"
done
while [ "$1" != -- ]; do
  for folder in "$jail$2" "$1"; do
    cd -P "$folder"
    [ "$PWD" = "$folder" ] || { echo "$folder was moved" >&2; exit 1; }
  done
  mount --no-canonicalize --rbind . "$jail$2"
  mount -o "remount,bind,$3" "$jail$2"
  shift 3
done
shift
exec chroot "$jail" "$program" "$@"`

/** With private mounts, it would keep every volume mounted that the kubelet unmounts meanwhile. */
const IN_OWN_MOUNTS = ['unshare', '--mount', '--propagation', 'slave', 'sh', '-c', SCRIPT, 'sh']

/** Returns the command line that runs a command in the sandbox. */
export const sandboxed = (
  { jail, mounts }: Sandbox,
  [program, ...args]: readonly [string, ...string[]],
): readonly string[] => [
  ...IN_OWN_MOUNTS,
  jail,
  program,
  ...mounts.flatMap(({ from, to, isReadOnly }) => [from, to, isReadOnly ? 'ro' : 'rw']),
  '--',
  ...args,
]
