import { K3S_LAYOUT, type Role, k3sUnitFileOf } from '@drover/protocol'
import type { DesiredFile } from './config-files.ts'
import { renderKillallScript } from './killall-script.ts'
import { renderUninstallScript } from './uninstall-script.ts'
import { DROVER_FILE_HEADER, renderK3sUnit } from './unit.ts'
import { STANDARD_PROGRAMS } from './programs.ts'

/** Removes the Drover-specific lines from a generated unit or script. */
const stripDroverLines = (text: string): string =>
  text
    .split('\n')
    .filter((line) => line !== DROVER_FILE_HEADER && !line.startsWith('ExecStartPost='))
    .join('\n')

/**
 * Config keys that only make sense under Drover, which schedules the snapshots and keeps the tokens in its
 * own files.
 */
const DROVER_ONLY_KEYS = /^(?:etcd-disable-snapshots|token-file|agent-token-file): .*\n/gm

const HEADER = '# The settings of k3s: changes take effect when it is restarted.\n'

/**
 * Renders the config file that replaces Drover's drop-in when a host is released from management. It has the
 * same settings, with k3s's built-in snapshots re-enabled.
 */
export const renderUnmanagedConfig = (dropIn: string, role: Role): string => {
  const settings = dropIn.replace(/^#.*\n/, '').replaceAll(DROVER_ONLY_KEYS, '')
  const tokens =
    role === 'server'
      ? `agent-token-file: ${JSON.stringify(K3S_LAYOUT.releasedAgentToken)}\ntoken-file: ${JSON.stringify(K3S_LAYOUT.releasedServerToken)}\n`
      : `token-file: ${JSON.stringify(K3S_LAYOUT.releasedAgentToken)}\n`
  return `${HEADER}${settings}${tokens}`
}

/** Returns the unit and scripts for a k3s role that Drover no longer manages. */
export const unmanagedK3sServiceFiles = (
  role: Role,
  programs = STANDARD_PROGRAMS,
): readonly DesiredFile[] => [
  { path: programs.killall, text: stripDroverLines(renderKillallScript()), mode: 0o755 },
  {
    path: programs.uninstall[role],
    text: stripDroverLines(renderUninstallScript(role, programs)),
    mode: 0o755,
  },
  { path: k3sUnitFileOf(role), text: stripDroverLines(renderK3sUnit(role, programs)), mode: 0o644 },
]
