import {
  k3sAddonName,
  DROVER_LAYOUT,
  K3S_LAYOUT,
  FALLBACK_ROUTE,
  type Role,
  k3sUnitOf,
  VIP_SETTINGS,
} from '@drover/protocol'
import { FOLDER_LINKS, MOUNT_DROP_INS } from '@drover/protocol/systems'
import { CNI_FILES } from './cni-leftovers.ts'
import { FOLDERS_REMOVED_IF_EMPTY } from './leftovers.ts'
import { DROVER_FILE_HEADER } from './unit.ts'
import { WIPE_SHELL_FUNCTIONS, WIPED_FOLDERS } from './wipe-script.ts'
import { STANDARD_PROGRAMS } from './programs.ts'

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
