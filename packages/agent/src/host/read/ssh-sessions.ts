import type { SshSession } from '@drover/protocol'
import { parseSshPorts, parseSshSessions } from '../../core/firewall/ssh-sessions.ts'
import type { HostReader } from '../host.ts'

/** Returns the ports that accept SSH connections. Runs `ss` once. */
export const readSshPorts = async (host: HostReader): Promise<readonly number[]> =>
  parseSshPorts((await host.tools.read('ss', ['-tlnpH'])).stdout)

/** Returns the open SSH sessions on these ports. Runs `ss` once, with a filter that the kernel applies. */
export const readSshSessions = async (
  host: HostReader,
  ports: readonly number[],
): Promise<readonly SshSession[]> => {
  const any = ports.flatMap((port, index) => [
    ...(index === 0 ? [] : ['or']),
    'sport',
    '=',
    `:${String(port)}`,
  ])
  return parseSshSessions(
    (await host.tools.read('ss', ['-tnH', 'state', 'established', '(', ...any, ')'])).stdout,
    ports,
  )
}
