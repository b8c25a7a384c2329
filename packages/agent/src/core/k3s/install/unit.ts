import { DROVER_LAYOUT, type Role, k3sUnitOf } from '@drover/protocol'
import { STANDARD_PROGRAMS } from './programs.ts'

const TOUCH_WAS_ACTIVE = `/bin/sh -c 'touch ${DROVER_LAYOUT.wasActive}'`

/**
 * Converts a k3s unit to the text that the first Drover release wrote, for comparison. The two forms run k3s
 * the same way, so the difference must not trigger a restart.
 */
export const toFirstReleaseUnitText = (unit: string): string =>
  unit.replace(TOUCH_WAS_ACTIVE, `/usr/bin/touch ${DROVER_LAYOUT.wasActive}`)

/** The header line that identifies a unit file or script as written by Drover. */
export const DROVER_FILE_HEADER = '# Written by Drover; changes here are overwritten.'

export const hasDroverHeader = (text: string): boolean => text.includes(DROVER_FILE_HEADER)

/**
 * Renders the systemd unit for a k3s role, with the same settings as the upstream installer. The command has
 * no flags, because settings live in config.yaml. Once k3s is ready, the unit creates a marker file to record
 * that k3s has run successfully on this host.
 */
export const renderK3sUnit = (role: Role, { binary } = STANDARD_PROGRAMS): string => `${DROVER_FILE_HEADER}
[Unit]
Description=Lightweight Kubernetes, ${role} (k3s)
Documentation=https://docs.k3s.io
Wants=network-online.target
After=network-online.target

[Service]
Type=notify
User=root
EnvironmentFile=-/etc/default/%N
EnvironmentFile=-/etc/sysconfig/%N
EnvironmentFile=-/etc/systemd/system/${k3sUnitOf(role)}.service.env
ExecStartPre=-/sbin/modprobe br_netfilter
ExecStartPre=-/sbin/modprobe overlay
ExecStart=${binary} ${role}
ExecStartPost=${TOUCH_WAS_ACTIVE}
KillMode=process
Delegate=yes
LimitNOFILE=1048576
LimitNPROC=infinity
LimitCORE=infinity
TasksMax=infinity
TimeoutStartSec=0
Restart=always
RestartSec=5s

[Install]
WantedBy=multi-user.target
`
