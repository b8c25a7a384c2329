import { readFileSync } from 'node:fs'
import type { Host } from '../host.ts'
import type { K3sBinary } from './k3s-binary.ts'

/**
 * Inputs for the upstream k3s installer: role, flags and environment. `config` is written to config.yaml
 * beforehand, as k3s-ansible does.
 */
export type UpstreamInstallOptions = {
  readonly role: 'server' | 'agent'
  readonly flags?: readonly string[]
  readonly env?: Readonly<Record<string, string>>
  readonly config?: string
}

/** Renders the systemd unit as the upstream installer does, with each argument quoted on its own line. */
const unitText = ({ role, flags = [] }: UpstreamInstallOptions, unit: string): string => `[Unit]
Description=Lightweight Kubernetes
Documentation=https://k3s.io
Wants=network-online.target
After=network-online.target

[Install]
WantedBy=multi-user.target

[Service]
Type=notify
EnvironmentFile=-/etc/default/%N
EnvironmentFile=-/etc/sysconfig/%N
EnvironmentFile=-/etc/systemd/system/${unit}.service.env
KillMode=process
Delegate=yes
User=root
# Having non-zero Limit*s causes performance problems due to accounting overhead
# in the kernel. We recommend using cgroups to do container-local accounting.
LimitNOFILE=1048576
LimitNPROC=infinity
LimitCORE=infinity
TasksMax=infinity
TimeoutStartSec=0
Restart=always
RestartSec=5s
ExecStartPre=-/sbin/modprobe br_netfilter
ExecStartPre=-/sbin/modprobe overlay
ExecStart=/usr/local/bin/k3s \\
    ${role} \\
${flags.map((flag) => `\t'${flag}' \\\n`).join('')}
`

const SCRIPT = '#!/bin/sh\nset -x\n'

const quote = (word: string): string => `'${word}'`

const runInstaller = async (
  host: Host,
  script: string,
  { role, flags = [], env = {} }: UpstreamInstallOptions,
): Promise<void> => {
  await host.writeFile('/root/k3s-install.sh', readFileSync(script), 0o755)
  const variables = Object.entries(env).map(([name, value]) => `${name}=${quote(value)}`)
  const command = [
    'INSTALL_K3S_SKIP_DOWNLOAD=true',
    ...variables,
    '/root/k3s-install.sh',
    role,
    ...flags.map(quote),
  ]
  await host.must(command.join(' '), { timeoutMs: 300_000 })
}

/**
 * Installs and starts k3s with the upstream install.sh if `K3S_INSTALL_SH` points to a copy. Otherwise writes
 * the same files that the script would.
 */
export const installUpstreamK3s = async (
  host: Host,
  k3s: K3sBinary,
  options: UpstreamInstallOptions,
): Promise<void> => {
  const unit = options.role === 'server' ? 'k3s' : 'k3s-agent'
  const env = Object.entries(options.env ?? {}).map(([name, value]) => `${name}='${value}'\n`)
  if (options.config !== undefined) await host.writeFile('/etc/rancher/k3s/config.yaml', options.config)
  await host.writeFile('/usr/local/bin/k3s', readFileSync(k3s.path), 0o755)
  const script = process.env['K3S_INSTALL_SH'] ?? ''
  if (script !== '') return runInstaller(host, script, options)
  await host.must('cd /usr/local/bin && ln -sf k3s kubectl && ln -sf k3s crictl && ln -sf k3s ctr')
  await host.writeFile('/usr/local/bin/k3s-killall.sh', SCRIPT, 0o755)
  await host.writeFile(`/usr/local/bin/${unit}-uninstall.sh`, SCRIPT, 0o755)
  await host.writeFile(`/etc/systemd/system/${unit}.service`, unitText(options, unit))
  await host.writeFile(`/etc/systemd/system/${unit}.service.env`, env.join(''), 0o600)
  const start = `systemctl enable -q ${unit} && systemctl daemon-reload && systemctl restart ${unit}`
  await host.must(`${start} || { journalctl -u ${unit} -n 20 -o cat >&2; exit 1; }`, { timeoutMs: 300_000 })
}

/**
 * Returns a unit's invocation ID, main PID and restart count. Compare two results to check that the unit
 * wasn't restarted.
 */
export const unitInvocationOf = (host: Host, unit: string): Promise<string> =>
  host.must(`systemctl show -p InvocationID -p MainPID -p NRestarts ${unit}`)
