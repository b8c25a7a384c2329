import { FIREWALL_LAYOUT } from '@drover/protocol'
import { DROVER_FILE_HEADER } from '../k3s/install/unit.ts'

/**
 * Renders the systemd unit that loads the saved firewall rules at boot, before the network and k3s, and again
 * after nftables.service flushes the ruleset. Stopping the unit leaves the rules in place.
 */
export const renderFirewallBootUnit = (nft: string): string => `${DROVER_FILE_HEADER}
[Unit]
Description=Firewall rules that Drover keeps (table ${FIREWALL_LAYOUT.table})
DefaultDependencies=no
ConditionPathExists=${FIREWALL_LAYOUT.active}
Wants=network-pre.target
Before=network-pre.target k3s.service k3s-agent.service shutdown.target
After=local-fs.target systemd-modules-load.service nftables.service
Conflicts=shutdown.target
PartOf=nftables.service
ReloadPropagatedFrom=nftables.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=${nft} -j -f ${FIREWALL_LAYOUT.active}
ExecReload=${nft} -j -f ${FIREWALL_LAYOUT.active}
ExecStop=/bin/true

[Install]
WantedBy=sysinit.target
`
