import { addonName, DROVER, K3S, ROUTE, type Role, uninstallOf, unitOf, VIP } from '@drover/protocol'
import { SHARED_FOLDERS } from './remains.ts'
import { OURS } from './unit.ts'
import { WIPE_FUNCTIONS, WIPED } from './wipe-script.ts'

/**
 * Renders k3s-uninstall.sh or k3s-agent-uninstall.sh (POSIX sh), for removing k3s without Drover. It keeps
 * files that Drover didn't write and, like the upstream script, /etc/rancher/node/password.
 */
export const renderUninstall = (role: Role): string => `#!/bin/sh
${OURS}
# Takes the k3s ${role} off this host, with its data. Your own files below /etc/rancher/k3s stay.
set -u
[ "$(id -u)" -eq 0 ] || { echo "$(basename "$0"): must run as root" >&2; exit 1; }
DATA=\${K3S_DATA_DIR:-${K3S.data}}
UNIT=${unitOf(role)}

${WIPE_FUNCTIONS}
refuse_misled
if [ -x ${K3S.killall} ]; then ${K3S.killall}; fi
shared=$(sed -n 's/.*{ name: address, value: "\\([0-9.]*\\)" }.*/\\1/p' "$DATA/server/manifests/${addonName(VIP.manifest)}.yaml" 2>/dev/null)
if [ -n "$shared" ]; then ip -4 address flush to "$shared/32"; fi
systemctl disable "$UNIT" 2>/dev/null
rm -f "/etc/systemd/system/$UNIT.service" "/etc/systemd/system/$UNIT.service.env"
systemctl daemon-reload
systemctl reset-failed "$UNIT" 2>/dev/null

for other in /etc/systemd/system/k3s*.service; do
    if [ -e "$other" ]; then echo "$other is still there: the rest stays" >&2; exit 0; fi
done

systemctl disable --now ${ROUTE.unit} ${VIP.unit} 2>/dev/null
rm -f ${ROUTE.unitFile} ${VIP.unitFile} ${VIP.config} ${DROVER.vip}
systemctl daemon-reload

for link in kubectl crictl ctr; do
    if [ "$(readlink "/usr/local/bin/$link")" = k3s ]; then rm -f "/usr/local/bin/$link"; fi
done

for folder in ${WIPED}; do wipe "$folder"; done
rm -f ${K3S.dropIn} ${K3S.adopted} ${K3S.serverToken} ${K3S.agentToken} ${K3S.kubeconfig}
rm -f ${K3S.released} ${K3S.releasedServerToken} ${K3S.releasedAgentToken}
rmdir ${SHARED_FOLDERS.join(' ')} 2>/dev/null
if [ -e ${DROVER.sysctlBefore} ]; then
    tr -d '{} "' <${DROVER.sysctlBefore} | tr , '\\n' | while IFS=: read -r name value; do
        if [ -n "$name" ]; then echo "$value" >"/proc/sys/$(echo "$name" | tr . /)"; fi
    done
fi
rm -f ${DROVER.sysctlFile} ${DROVER.sysctlBefore}
rm -f ${K3S.binary} ${K3S.nextBinary} ${K3S.killall} ${uninstallOf(role)}
`
