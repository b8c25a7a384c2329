import { K3S_LAYOUT } from '@drover/protocol'
import { FOLDER_LINKS } from '@drover/protocol/systems'
import { CALICO_FOLDER, CALICO_ROUTE_FLUSHES, CILIUM_BPF_LINKS, CNI_LINK_PATTERN } from './leftovers.ts'
import {
  IPTABLES_COMMANDS,
  NOOP_NFT_LINE_PATTERN,
  IPTABLES_TABLES,
  K3S_NFT_TABLES,
  K3S_RULE_PATTERN,
} from './netfilter-rules.ts'
import { DROVER_FILE_HEADER } from './unit.ts'

/**
 * Shell code that removes k3s's iptables and nftables rules with whichever tools exist, like the
 * `k3s.uninstall` step.
 */
const REMOVE_NETFILTER_RULES = `OWN='${K3S_RULE_PATTERN}'
IDLE='${NOOP_NFT_LINE_PATTERN}'
for front in ${IPTABLES_COMMANDS.join(' ')}; do
    family=ip
    case $front in ip6*) family=ip6 ;; esac
    case $front in *-legacy) grep -q . "/proc/net/\${family}_tables_names" 2>/dev/null || continue ;; esac
    saved=$("$front-save" 2>/dev/null | grep -v '^#') || continue
    printf '%s\\n' "$saved" | grep -qE "$OWN" || continue
    printf '%s\\n' "$saved" | grep -vE "$OWN" | "$front-restore"
    for table in ${IPTABLES_TABLES.join(' ')}; do
        listed=$(nft list table "$family" "$table" 2>/dev/null) || continue
        if ! printf '%s\\n' "$listed" | grep -qvE "$IDLE"; then nft delete table "$family" "$table"; fi
    done
done
nft list tables 2>/dev/null | grep -xE 'table (${K3S_NFT_TABLES.join('|')})' |
    while read -r _ family table; do nft delete table "$family" "$table"; done
`

const indent = (code: string): string => code.trimEnd().replaceAll(/^/gm, '    ')

const REMOVE_OTHER_CNI = `rm -rf ${CILIUM_BPF_LINKS}
for path in /sys/class/net/*; do echo "\${path##*/}"; done | grep -xE '${CNI_LINK_PATTERN}' |
    while read -r link; do ip link delete "$link" 2>/dev/null; done
if [ -d ${CALICO_FOLDER} ]; then
${indent(CALICO_ROUTE_FLUSHES.map((args) => `ip ${args.join(' ')} 2>/dev/null`).join('\n'))}
fi
`

/**
 * Renders k3s-killall.sh, a POSIX sh reimplementation of the k3s installer's script. It stops the units,
 * kills remaining containers, unmounts their volumes, and removes interfaces and netfilter rules. Data and
 * config are kept.
 */
export const renderKillallScript = (): string => `#!/bin/sh
${DROVER_FILE_HEADER}
# Stops k3s on this host and ends everything that it started. Data and settings stay.
set -u
[ "$(id -u)" -eq 0 ] || { echo "k3s-killall.sh: must run as root" >&2; exit 1; }
DATA=\${K3S_DATA_DIR:-${K3S_LAYOUT.data}}
# k3s brings iptables and nft for hosts that have none.
PATH=$PATH:/usr/sbin:/sbin:$DATA/data/current/bin/aux

for unit in /etc/systemd/system/k3s*.service; do
    if [ -e "$unit" ]; then systemctl stop "$(basename "$unit")"; fi
done

# Removes the links of Cilium and Calico, and the packet rules of k3s and its CNI.
clear_packet_path() {
${indent(`${REMOVE_OTHER_CNI}${REMOVE_NETFILTER_RULES}`)}
}
# First, because a CNI's rules can cut the host off once its pods are dead.
clear_packet_path

# The pids of all containerd shims of k3s, and of all processes below them. Its data folder may be a link. A k3s
# in a container (k3d) has the same paths, but sees other processes than this script does.
trees() {
    ps -e -o pid= -o ppid= -o pidns= -o args= | awk -v start="$DATA/data/" -v real="$(readlink -f "$DATA/data")/" \\
        -v ours="$(ps -o pidns= -p $$ | tr -d ' ')" '
        { parent[$1] = $2
          if ($3 == ours && (index($4, start) == 1 || index($4, real) == 1) && $4 ~ /containerd-shim/) kill[$1] = 1 }
        END {
            do { more = 0
                for (pid in parent) if (!(pid in kill) && (parent[pid] in kill)) { kill[pid] = 1; more = 1 }
            } while (more)
            for (pid in kill) print pid
        }'
}
trees | while read -r pid; do kill -9 "$pid" 2>/dev/null; done

# Unmounts everything below a path, the deepest first.
release() {
    real=$(readlink -f "$1")
    if [ ! -e "$1" ] || [ "$real" = / ]; then return; fi
    awk -v at="$real/" 'index($2, at) == 1 { print $2 }' /proc/self/mounts | sort -r |
        while read -r point; do umount -f "$point" 2>/dev/null || umount -l "$point"; done
}
for path in /run/k3s/containerd /var/lib/kubelet/pods /var/lib/kubelet/plugins ${FOLDER_LINKS.kubelet}/pods ${FOLDER_LINKS.kubelet}/plugins; do release "$path"; done
for space in /run/netns/cni-*; do
    if [ -e "$space" ]; then umount "$space" 2>/dev/null; ip netns delete "$(basename "$space")" 2>/dev/null; fi
done

for link in cni0 flannel.1 flannel-v6.1 kube-ipvs0 flannel-wg flannel-wg-v6; do
    if ip link show "$link" >/dev/null 2>&1; then ip link delete "$link"; fi
done
for name in cache flannel networks results; do rm -rf "/var/lib/cni/$name"; done

# Again, because the CNI's pods may have restored something before they died.
clear_packet_path
`
