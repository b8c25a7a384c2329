import { K3S, type Role, uninstallOf, unitFileOf } from '@drover/protocol'
import type { WantedFile } from './files.ts'
import { renderKillall } from './killall-script.ts'
import { renderUninstall } from './uninstall-script.ts'
import { OURS, renderUnit } from './unit.ts'

/** Removes the Drover-specific lines from a generated unit or script. */
const plain = (text: string): string =>
  text
    .split('\n')
    .filter((line) => line !== OURS && !line.startsWith('ExecStartPost='))
    .join('\n')

/**
 * Config keys that only make sense under Drover, which schedules the snapshots and keeps the tokens in its
 * own files.
 */
const DROPPED = /^(?:etcd-disable-snapshots|token-file|agent-token-file): .*\n/gm

const HEAD = '# The settings of k3s: changes take effect when it is restarted.\n'

/**
 * Renders the config file that replaces Drover's drop-in when a host is released from management. It has the
 * same settings, with k3s's built-in snapshots re-enabled.
 */
export const releasedConfig = (dropIn: string, role: Role): string => {
  const settings = dropIn.replace(/^#.*\n/, '').replaceAll(DROPPED, '')
  const tokens =
    role === 'server'
      ? `agent-token-file: ${JSON.stringify(K3S.releasedAgentToken)}\ntoken-file: ${JSON.stringify(K3S.releasedServerToken)}\n`
      : `token-file: ${JSON.stringify(K3S.releasedAgentToken)}\n`
  return `${HEAD}${settings}${tokens}`
}

/** Returns the unit and scripts for a k3s role that Drover no longer manages. */
export const releasedFiles = (role: Role): readonly WantedFile[] => [
  { path: K3S.killall, text: plain(renderKillall()), mode: 0o755 },
  { path: uninstallOf(role), text: plain(renderUninstall(role)), mode: 0o755 },
  { path: unitFileOf(role), text: plain(renderUnit(role)), mode: 0o644 },
]
