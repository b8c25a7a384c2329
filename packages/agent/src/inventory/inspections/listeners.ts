import type { InspectionReport, Listener } from '@drover/protocol/inspections'
import { sourcesOfPort } from '../../core/firewall/ssh-sources.ts'
import { parseListeningSockets, parseSocketUnitPorts, type Socket } from '../../core/linux/listeners.ts'
import { enabledFrontEnds } from '../../host/firewall/sync-front-ends.ts'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { readToolOutput } from '../../host/tools.ts'

/** From here on, a UDP socket is usually a client's. */
const FIRST_EPHEMERAL_PORT = 32_768

const kindOf = async (
  host: HostReader,
  socket: Socket,
  activated: readonly number[],
): Promise<Listener['kind']> => {
  const { proto, port, programs, pid } = socket
  const groups = pid === null ? null : await host.files.text(absolutePath(`/proc/${pid}/cgroup`))
  if (groups?.includes('kubepods') === true) return 'pod'
  if (
    proto === 'tcp' &&
    (activated.includes(port) || programs.some((name) => /^(?:sshd|dropbear)$/.test(name)))
  )
    return 'ssh'
  return programs.includes('openvpn') ? 'vpn' : 'host'
}

const readListeners = async (host: HostReader): Promise<Listener[]> => {
  const [sockets, units] = await Promise.all([
    readToolOutput(host.tools, 'ss', ['-Hltunp']),
    // With socket activation, only systemd has the port until the first login.
    readToolOutput(host.tools, 'systemctl', ['list-sockets', '--no-legend', 'ssh.socket', 'sshd.socket']),
  ])
  const activated = parseSocketUnitPorts(units)
  const found = new Map<string, Listener>()
  for (const socket of parseListeningSockets(sockets)) {
    const { proto, port, programs } = socket
    const kind = await kindOf(host, socket, activated)
    if (proto === 'tcp' || port < FIRST_EPHEMERAL_PORT || kind === 'vpn')
      found.set(`${proto} ${String(port)} ${kind}`, { proto, port, program: programs[0] ?? '', kind })
  }
  return [...found.values()]
}

/** Lists the ports on which the host listens, and says who may reach SSH. */
export const inspectListeners = async (host: HostReader): Promise<InspectionReport<'listeners'>> => {
  const listeners = await readListeners(host)
  const firewalls = await Promise.all(
    (await enabledFrontEnds(host)).map(async ({ name, readInboundRules }) => ({
      name,
      rules: await readInboundRules(host),
    })),
  )
  const sshPorts = listeners.filter(({ kind }) => kind === 'ssh').map(({ port }) => port)
  const limits = sshPorts.map((port) => sourcesOfPort(firewalls, port)).filter((one) => one !== null)
  return { listeners, sshSources: limits.length === 0 ? null : [...new Set(limits.flat())] }
}
