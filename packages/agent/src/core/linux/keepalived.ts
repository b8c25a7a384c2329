import { K3S_LAYOUT, LOCAL_API_URL, parseAddress, VIP_SETTINGS, type VipConfig } from '@drover/protocol'
import { DROVER_FILE_HEADER } from '../k3s/install/unit.ts'
import { CURL_AS_FUNCTION } from './curl-script.ts'

const HEALTH_URL = `${LOCAL_API_URL}/livez?exclude=etcd`

/** The programs that keepalived and its health check need, keyed by their package name in all distributions. */
export const VIP_TOOLS = { keepalived: '/usr/sbin/keepalived', curl: '/usr/bin/curl' } as const

/**
 * keepalived's health check of the local API server. It excludes etcd, because a server without quorum still
 * serves reads. It sends a client certificate, because k3s requires one for its health endpoints.
 */
const HEALTH_CHECK_COMMAND = [
  `${VIP_TOOLS.curl} --silent --fail --insecure --max-time 2 --output /dev/null`,
  `--cert ${K3S_LAYOUT.serverTls}/client-admin.crt --key ${K3S_LAYOUT.serverTls}/client-admin.key`,
  HEALTH_URL,
].join(' ')

/** The same check, for a host where SELinux confines keepalived, or AppArmor confines curl. */
export const HEALTH_CHECK_SCRIPT = `#!/bin/sh
${DROVER_FILE_HEADER}
${CURL_AS_FUNCTION}
curl_as ${K3S_LAYOUT.serverTls}/client-admin --max-time 2 '${HEALTH_URL}' >/dev/null
`

/**
 * Red Hat's policy runs a script with this label unconfined. Each start sets it, so it survives a
 * relabelling.
 */
const LABEL_SCRIPT = `ExecStartPre=-/bin/sh -c '[ ! -e /sys/fs/selinux/enforce ] || chcon -t keepalived_unconfined_script_exec_t ${VIP_SETTINGS.checkScript}'\n`

const valueOf = (ip: string): number => Number(parseAddress(ip)?.value)

/**
 * Uses the virtual IP's last octet as the VRRP router ID, by convention, so that two clusters on one network
 * differ.
 */
const routerIdOf = (address: string): number => valueOf(address) % 256 || 255

/** Gives each server a distinct priority, so that two never take the virtual IP at the same time. */
const priorityOf = ({ self, peers }: VipConfig): number =>
  250 - 16 * peers.filter((ip) => valueOf(ip) < valueOf(self)).length

/**
 * Renders the keepalived config. A server keeps the virtual IP while its API responds, even if a server with
 * a higher priority returns. The health check has no `weight`, so a failure always releases the IP. Peers
 * detect a dead server after 3 to 4 s. The address is marked as deprecated, or else flannel would prefer it
 * to an address from DHCP as the end of its tunnel.
 */
export const renderKeepalivedConfig = (vip: VipConfig, isConfined: boolean): string => `${DROVER_FILE_HEADER}
global_defs {
    script_user root
    enable_script_security
    max_auto_priority 20
}
vrrp_script own_api {
    script "${isConfined ? VIP_SETTINGS.checkScript : HEALTH_CHECK_COMMAND}"
    interval 2
    timeout 3
    fall 3
    rise 2
}
vrrp_instance drover {
    state BACKUP
    nopreempt
    interface ${vip.iface}
    virtual_router_id ${String(routerIdOf(vip.address))}
    priority ${String(priorityOf(vip))}
    advert_int 1
    unicast_src_ip ${vip.self}
${vip.peers.length === 0 ? '' : `    unicast_peer {\n${vip.peers.map((ip) => `        ${ip}\n`).join('')}    }\n`}\
    virtual_ipaddress {
        ${vip.address}/32 dev ${vip.iface}
    }
    track_script {
        own_api
    }
    garp_master_refresh 60
    notify_master "/sbin/ip address change ${vip.address}/32 dev ${vip.iface} preferred_lft 0"
}
`

/**
 * Renders the systemd unit for Drover's keepalived, which is independent of the host's keepalived.service. A
 * killed keepalived leaves the virtual IP behind, so the unit removes it before each start and after each
 * stop.
 */
export const renderVipUnit = (
  { address, iface }: VipConfig,
  isConfined: boolean,
): string => `${DROVER_FILE_HEADER}
[Unit]
Description=The address that the servers of a k3s cluster share (keepalived)
Wants=network-online.target
After=network-online.target

[Service]
${isConfined ? LABEL_SCRIPT : ''}ExecStartPre=-ip address flush dev ${iface} to ${address}/32
ExecStart=keepalived --dont-fork --vrrp --use-file=${VIP_SETTINGS.config} --pid=/run/${VIP_SETTINGS.unit}.pid --vrrp_pid=/run/${VIP_SETTINGS.unit}-vrrp.pid
ExecReload=kill -HUP $MAINPID
ExecStopPost=-ip address flush dev ${iface} to ${address}/32
Restart=always
RestartSec=1s

[Install]
WantedBy=multi-user.target
`
