import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'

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

/**
 * From OpenSSH 9.8 on, failed logins lock their source address out, and all relayed logins come from
 * 127.0.0.1. Another loopback address is used only then, because a key or a `Match` block may name that one.
 */
export const connectToSshd = async (port: number): Promise<Socket | null> => {
  const socket = await connectLocally(port)
  if (socket === null || !(await isPenalised(socket))) return socket
  socket.destroy()
  return connectLocally(port, `127.0.${String(randomInt(2, 255))}.${String(randomInt(1, 255))}`)
}
