import type { SshSession } from '@drover/protocol'

const endpoint = (text: string): { readonly ip: string; readonly port: number } | null => {
  const parts = /^\[?([0-9a-fA-F:.]+?)(?:%[^\]]+)?\]?(?:%\S+)?:(\d+)$/.exec(text)
  if (parts === null) return null
  return { ip: (parts[1] ?? '').replace(/^::ffff:(?=\d+\.)/, ''), port: Number(parts[2]) }
}

/**
 * Parses sshd's listening ports from `ss -tlnpH` output. Port 22 is always included, which also covers
 * systemd socket activation.
 */
export const parseSshPorts = (listening: string): readonly number[] => {
  const lines = listening.split('\n').filter((line) => line.includes('"sshd"') || line.includes('"systemd"'))
  const ports = lines.flatMap((line) => {
    const port = Number(/:(\d+)$/.exec(line.trim().split(/\s+/)[3] ?? '')?.[1] ?? 0)
    return port > 0 && (line.includes('"sshd"') || port === 22) ? [port] : []
  })
  return [...new Set([22, ...ports])]
}

/** Parses the inbound sessions on the given ports from `ss -tnH state established` output. */
export const parseSshSessions = (established: string, ports: readonly number[]): readonly SshSession[] =>
  established.split('\n').flatMap((line) => {
    const words = line.trim().split(/\s+/)
    const local = endpoint(words[2] ?? '')
    const peer = endpoint(words[3] ?? '')
    return local === null || peer === null || !ports.includes(local.port)
      ? []
      : [{ local: local.ip, port: local.port, peer: peer.ip }]
  })
