import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { globSync, readFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { resolve } from 'node:path'

/** sshd turns a penalised address away as soon as it accepts the connection. */
const REFUSAL_WAIT_MS = 500

export const connectLocally = async (port: number, localAddress?: string): Promise<Socket | null> => {
  const socket = connect({ host: '127.0.0.1', port, localAddress, allowHalfOpen: true, noDelay: true })
  socket.on('error', () => undefined)
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(5_000) })
    return socket
  } catch {
    socket.destroy()
    return null
  }
}

const isPenalised = async (socket: Socket): Promise<boolean> => {
  await once(socket, 'readable', { signal: AbortSignal.timeout(REFUSAL_WAIT_MS) }).catch(() => undefined)
  const greeting = socket.read() as Buffer | null
  if (greeting === null) return false
  socket.unshift(greeting)
  return greeting.toString().startsWith('Not allowed at this time')
}

/** Throws if a file can't be read, or includes itself. */
const readSshdSettings = (folder: string, file: string): readonly string[] =>
  readFileSync(resolve(folder, file), 'utf8')
    .split('\n')
    .filter((line) => !line.trimStart().startsWith('#'))
    .flatMap((line) => {
      const patterns = /^\s*Include[\s=]+(.*\S)/i.exec(line)?.[1]?.replaceAll('"', '').split(/\s+/)
      return patterns === undefined
        ? [line]
        : globSync(patterns, { cwd: folder }).flatMap((included) => readSshdSettings(folder, included))
    })

/** A rule that names 127.0.0.1 may restrict relayed logins, and another source would escape it. */
const mayChangeSource = (folder: string): boolean => {
  try {
    return !readSshdSettings(folder, 'sshd_config').some((line) =>
      /^\s*(?:Match|AllowUsers|DenyUsers)\b.*(?:\b127\.(?!0\.0\.0\/(?:8|16)\b)|localhost)/i.test(line),
    )
  } catch {
    return false
  }
}

/**
 * From OpenSSH 9.8 on, failed logins lock their source address out, and all relayed logins come from
 * 127.0.0.1. Another loopback address is used only then, because a key's `from` may name that one.
 */
export const connectToSshd = async (port: number, configFolder = '/etc/ssh'): Promise<Socket | null> => {
  const socket = await connectLocally(port)
  if (socket === null || !(await isPenalised(socket)) || !mayChangeSource(configFolder)) return socket
  socket.destroy()
  return connectLocally(port, `127.0.${String(randomInt(2, 255))}.${String(randomInt(1, 255))}`)
}
