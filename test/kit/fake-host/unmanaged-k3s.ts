import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { DROVER_LAYOUT, K3S_LAYOUT, uninstallScriptOf, k3sUnitFileOf } from '@drover/protocol'
import { simDaemonReload } from './sim-systemd.ts'

const UNIT = `[Unit]
Description=Lightweight Kubernetes

[Install]
WantedBy=multi-user.target

[Service]
Type=notify
EnvironmentFile=-/etc/systemd/system/k3s.service.env
ExecStart=/usr/local/bin/k3s \\
    server \\
\t'--disable' \\
\t'traefik' \\

`

const DROVER_FILES = [
  K3S_LAYOUT.dropIn,
  K3S_LAYOUT.serverToken,
  K3S_LAYOUT.agentToken,
  DROVER_LAYOUT.claim,
  DROVER_LAYOUT.installed,
  DROVER_LAYOUT.started,
  DROVER_LAYOUT.wasActive,
]

/**
 * Makes a fake host's k3s look as if the upstream installer had set it up, with the installer's files and
 * none of Drover's.
 */
export const makeK3sUnmanaged = (root: string): void => {
  for (const path of DROVER_FILES) rmSync(`${root}${path}`, { force: true })
  const put = (path: string, text: string, mode: number): void =>
    writeFileSync(`${root}${path}`, text, { mode })
  put(k3sUnitFileOf('server'), UNIT, 0o644)
  put(`${k3sUnitFileOf('server')}.env`, "K3S_TOKEN='secret'\nHTTP_PROXY='http://proxy:3128'\n", 0o600)
  put(K3S_LAYOUT.configFile, 'write-kubeconfig-mode: 644\n', 0o644)
  for (const path of [K3S_LAYOUT.killall, uninstallScriptOf('server')]) put(path, '#!/bin/sh\n', 0o755)
  const server = `${K3S_LAYOUT.data}/server`
  mkdirSync(`${root}${server}`, { recursive: true })
  put(`${server}/token`, `K10${'a'.repeat(64)}::server:secret\n`, 0o600)
  symlinkSync('token', `${root}${server}/agent-token`)
  simDaemonReload(root)
}

/** Gives a host a setting that its adoption kept outside the spec. */
export const keepSetting = (root: string): void =>
  writeFileSync(`${root}${K3S_LAYOUT.adopted}`, 'write-kubeconfig-mode: "644"\n', { mode: 0o600 })
