import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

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
