import { FALLBACK_ROUTE, type SshSession } from '@drover/protocol'
import { parseProcRoute, parseProcSockets, type ProcRoute } from '../../core/linux/proc.ts'
import { type DesiredServiceRoute, parseRouteUnit } from '../../core/linux/default-route.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'
import { parseSshPorts, parseSshSessions } from '../../core/linux/ssh-sessions.ts'

/** The unit file that creates Drover's dummy default route. */
export const ROUTE_UNIT_FILE = absolutePath(FALLBACK_ROUTE.unitFile)

const ROUTE_TABLE = absolutePath('/proc/net/route')

/** Reads the IPv4 main routing table from /proc, without running a program. */
export const readRoutes = async (host: HostReader): Promise<readonly ProcRoute[]> =>
  parseProcRoute((await host.files.text(ROUTE_TABLE)) ?? '')

/** Reads the service route from Drover's route unit on this host. Returns null if there is no such unit. */
export const readDesiredServiceRoute = async (host: HostReader): Promise<DesiredServiceRoute | null> =>
  parseRouteUnit((await host.files.text(ROUTE_UNIT_FILE)) ?? '')

const TCP_TABLES = ['/proc/net/tcp', '/proc/net/tcp6'].map((path) => absolutePath(path))

/** Returns the TCP ports that are listening on the host. */
export const readOpenPorts = async (host: HostReader): Promise<ReadonlySet<number>> => {
  const texts = await Promise.all(TCP_TABLES.map((path) => host.files.text(path)))
  return new Set(texts.flatMap((text) => parseProcSockets('tcp', text ?? '')).map((socket) => socket.port))
}

const baseName = (path: string): string => path.slice(path.lastIndexOf('/') + 1)

const findByCommandLine = async ({ files }: HostReader, port: string): Promise<string | null> => {
  const mentionsPort = new RegExp(String.raw`(?<![\w.])${port}(?![\w.])`)
  for (const pid of ((await files.list(absolutePath('/proc'))) ?? []).filter((name) => /^\d+$/.test(name))) {
    const command = (await files.text(absolutePath(`/proc/${pid}/cmdline`)).catch(() => null)) ?? ''
    const name = baseName(command.split(/[\0 ]/, 1)[0] ?? '')
    if (
      mentionsPort.test(command) &&
      !/^(?:k3s|sudo|(?:ba|da)?sh$)/.test(name) &&
      !command.includes('https://')
    )
      return `probably ${name}`
  }
  return null
}

/**
 * Names the program that listens on a TCP port, or returns null. The resident process may not inspect other
 * processes' sockets, so it falls back to the socket's systemd unit, and then to a command line with that
 * port.
 */
export const findPortOwner = async (host: HostReader, port: string): Promise<string | null> => {
  const listed = (await host.tools.has('ss'))
    ? (await host.tools.read('ss', ['-Hltnpe', `sport = :${port}`])).stdout
    : ''
  const name = /users:\(\("([^"]+)"/.exec(listed) ?? /cgroup:\S*\/([^\s/]+\.service)(?:\s|$)/.exec(listed)
  return (name?.[1] ?? (await findByCommandLine(host, port)))?.slice(0, 64) ?? null
}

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
