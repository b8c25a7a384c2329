import {
  DROVER_LAYOUT,
  FALLBACK_ROUTE,
  K3S_LAYOUT,
  k3sAddonName,
  k3sUnitOf,
  type Role,
  VIP_SETTINGS,
} from '@drover/protocol'
import { FOLDER_LINKS, MOUNT_DROP_INS, SYSTEM_FOLDERS } from '@drover/protocol/systems'
import { CNI_FILES, FOLDERS_REMOVED_IF_EMPTY, K3S_FOLDERS, SYSTEMD_DROP_INS } from './leftovers.ts'
import { DROVER_FILE_HEADER } from './unit.ts'
import { STANDARD_PROGRAMS } from './programs.ts'
import { K3S_FOLDER_CONTENTS, USER_DATA_FOLDERS } from './folder-contents.ts'

/** Converts a path to a shell pattern that uses the script's $DATA folder. */
const toShellPattern = (path: string): string => path.replace(K3S_LAYOUT.data, '"$DATA"')

const CONTENTS_CASES = Object.entries(K3S_FOLDER_CONTENTS)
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
${CONTENTS_CASES}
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
const WIPED_FOLDERS = K3S_FOLDERS.map(toShellPattern).join(' ')

/**
 * Renders k3s-uninstall.sh or k3s-agent-uninstall.sh (POSIX sh), for removing k3s without Drover. It keeps
 * files that Drover didn't write and, like the upstream script, /etc/rancher/node/password.
 */
export const renderUninstallScript = (role: Role, programs = STANDARD_PROGRAMS): string => `#!/bin/sh
${DROVER_FILE_HEADER}
# Takes the k3s ${role} off this host, with its data. Your own files below /etc/rancher/k3s stay.
set -u
[ "$(id -u)" -eq 0 ] || { echo "$(basename "$0"): must run as root" >&2; exit 1; }
DATA=\${K3S_DATA_DIR:-${K3S_LAYOUT.data}}
# Behind the link, only what k3s wrote is deleted.
if [ -L ${FOLDER_LINKS.data} ]; then DATA=${K3S_LAYOUT.data}; fi
UNIT=${k3sUnitOf(role)}

${WIPE_SHELL_FUNCTIONS}
refuse_misled
if [ -x ${programs.killall} ]; then ${programs.killall}; fi
shared=$(sed -n 's/.*{ name: address, value: "\\([0-9.]*\\)" }.*/\\1/p' "$DATA/server/manifests/${k3sAddonName(VIP_SETTINGS.manifest)}.yaml" 2>/dev/null)
if [ -n "$shared" ]; then ip -4 address flush to "$shared/32"; fi
systemctl disable "$UNIT" 2>/dev/null
rm -f "/etc/systemd/system/$UNIT.service" "/etc/systemd/system/$UNIT.service.env"
systemctl daemon-reload
systemctl reset-failed "$UNIT" 2>/dev/null

for other in /etc/systemd/system/k3s*.service; do
    if [ -e "$other" ]; then echo "$other is still there: the rest stays" >&2; exit 0; fi
done

systemctl disable --now ${FALLBACK_ROUTE.unit} ${VIP_SETTINGS.unit} 2>/dev/null
rm -f ${FALLBACK_ROUTE.unitFile} ${VIP_SETTINGS.unitFile} ${VIP_SETTINGS.config} ${DROVER_LAYOUT.vip}
rm -f ${SYSTEMD_DROP_INS.join(' ')}
systemctl daemon-reload

for link in kubectl crictl ctr; do
    if [ "$(readlink "${programs.folder}/$link")" = k3s ]; then rm -f "${programs.folder}/$link"; fi
done

for folder in ${WIPED_FOLDERS}; do wipe "$folder"; done
if [ -L ${FOLDER_LINKS.data} ] && [ "$(readlink ${FOLDER_LINKS.data})" = "$(readlink ${K3S_LAYOUT.data})" ]; then rm -f ${K3S_LAYOUT.data}; fi
for link in ${FOLDER_LINKS.kubelet} ${FOLDER_LINKS.data}; do
    if [ -L "$link" ]; then rmdir "$(readlink "$link")" 2>/dev/null; rm -f "$link"; fi
done
for file in ${MOUNT_DROP_INS.join(' ')}; do
    if [ -e "$file" ]; then rm -f "$file"; rmdir "$(dirname "$file")" 2>/dev/null; fi
done
rm -f ${K3S_LAYOUT.dropIn} ${K3S_LAYOUT.adopted} ${K3S_LAYOUT.serverToken} ${K3S_LAYOUT.agentToken} ${K3S_LAYOUT.kubeconfig}
rm -f ${K3S_LAYOUT.released} ${K3S_LAYOUT.releasedServerToken} ${K3S_LAYOUT.releasedAgentToken}
rm -f ${CNI_FILES.join(' ')}
rmdir ${FOLDERS_REMOVED_IF_EMPTY.join(' ')} 2>/dev/null
if [ -e ${DROVER_LAYOUT.sysctlBefore} ]; then
    tr -d '{} "' <${DROVER_LAYOUT.sysctlBefore} | tr , '\\n' | while IFS=: read -r name value; do
        if [ -n "$name" ]; then echo "$value" >"/proc/sys/$(echo "$name" | tr . /)"; fi
    done
fi
rm -f ${DROVER_LAYOUT.sysctlFile} ${DROVER_LAYOUT.sysctlBefore}
rm -f ${programs.binary} ${programs.nextBinary} ${programs.killall} ${programs.uninstall[role]}
`
