import { K3S_LAYOUT } from '@drover/protocol'
import { SYSTEM_FOLDERS } from '@drover/protocol/systems'
import { USER_DATA_FOLDERS, K3S_FOLDER_CONTENTS } from './folder-contents.ts'
import { K3S_FOLDERS } from './leftovers.ts'

/** Converts a path to a shell pattern that uses the script's $DATA folder. */
const toShellPattern = (path: string): string => path.replace(K3S_LAYOUT.data, '"$DATA"')

const table = Object.entries(K3S_FOLDER_CONTENTS)
  .flatMap(([folder, names]) => [
    // In a shell `case` pattern `*` also matches slashes, so add an empty branch first to keep subfolders
    // from matching.
    ...(folder.includes('*') ? [`        ${toShellPattern(folder)}/*) ;;`] : []),
    `        ${toShellPattern(folder)}) echo '${names}' ;;`,
  ])
  .join('\n')

/**
 * POSIX sh functions that remove k3s's files like the `k3s.uninstall` step. `refuse_misled` exits if a
 * symlink points to a system folder, and `wipe PATH` deletes. Both need $DATA.
 */
export const WIPE_SHELL_FUNCTIONS = `# What k3s writes into each of its folders.
written() {
    case $1 in
${table}
    esac
}
places() { printf '%s\\n' ${Object.keys(K3S_FOLDER_CONTENTS).map(toShellPattern).join(' \\\n    ')}; }

# Where a folder of k3s is a link to one of the system or to a home, it cannot be told what is from k3s.
refuse_misled() {
    places | while read -r place; do
        if [ ! -L "$place" ]; then continue; fi
        real=$(readlink -f "$place") || continue
        { printf '%s\\n' ${SYSTEM_FOLDERS}; cut -d: -f6 /etc/passwd; } | grep -xF "$real" >/dev/null || continue
        echo "$place is a link to $real, which is not a folder of k3s alone: nothing was changed" >&2
        exit 1
    done || exit 1
}

is_mounted() { awk -v at="$(readlink -f "$1")" '$2 == at { found = 1 } END { exit !found }' /proc/self/mounts; }

# Whether people mounted something below a folder, or made a folder of k3s below it a link.
holds() {
    if awk -v at="$(readlink -f "$1")/" 'index($2, at) == 1 { found = 1 } END { exit !found }' /proc/self/mounts; then return; fi
    places | while read -r place; do
        case $place in "$1"/*) if [ -L "$place" ]; then echo "$place"; fi ;; esac
    done | grep -q .
}

is_written() {
    set -f
    for glob in $(written "$1"); do
        # shellcheck disable=SC2254
        case $2 in $glob) set +f; return 0 ;; esac
    done
    set +f
    return 1
}

# Removes what is in a folder: all, or "named" what k3s wrote there.
wipe_in() {
    for entry in "$1"/* "$1"/.[!.]*; do
        if [ "\${entry##*/}" = lost+found ]; then continue; fi
        if [ "$2" != named ] || is_written "$1" "\${entry##*/}"; then wipe "$entry" "$3"; fi
    done
}

# Removes a path of k3s. Links and mounts of yours stay; "shared": it is behind a link, where files of yours may be.
wipe() {
    case $1 in
        ${USER_DATA_FOLDERS.map(toShellPattern).join(' | ')})
            if [ -L "$1" ] || is_mounted "$1"; then echo "kept: $1"; return; fi ;;
    esac
    known=$(written "$1")
    if [ -L "$1" ] && [ -n "$known" ]; then
        wipe_in "$1" named shared
        case $1 in "$DATA"/server/db.*) rm -f "$1" ;; *) echo "kept: $1" ;; esac
    elif [ -L "$1" ] || [ ! -d "$1" ]; then rm -f "$1"
    elif is_mounted "$1"; then
        echo "kept: $1"
        if [ -n "$known" ]; then wipe_in "$1" all "\${2-}"; fi
    elif [ "\${2-}" = shared ] && [ -n "$known" ]; then wipe_in "$1" named shared; rmdir "$1" 2>/dev/null
    elif holds "$1"; then wipe_in "$1" all "\${2-}"; rmdir "$1" 2>/dev/null
    else rm -rf "$1"; fi
}
`

/** The folders that the uninstall script passes to `wipe`. */
export const WIPED_FOLDERS = K3S_FOLDERS.map(toShellPattern).join(' ')
