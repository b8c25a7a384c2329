import { once } from 'node:events'
import { connect, type Socket } from 'node:net'

/** sshd turns a penalised address away as soon as it accepts the connection. */
const REFUSAL_WAIT_MS = 500

/** The source is always 127.0.0.1, because rules in sshd_config, authorized_keys or PAM may name it. */
export const connectLocally = async (port: number): Promise<Socket | null> => {
  const socket = connect({ host: '127.0.0.1', port, allowHalfOpen: true, noDelay: true })
  socket.on('error', () => undefined)
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(5_000) })
    return socket
  } catch {
    socket.destroy()
    return null
  }
}

/** From OpenSSH 9.8 on, failed logins lock their source address out for a while. */
export const isPenalised = async (socket: Socket): Promise<boolean> => {
  await once(socket, 'readable', { signal: AbortSignal.timeout(REFUSAL_WAIT_MS) }).catch(() => undefined)
  const greeting = socket.read() as Buffer | null
  if (greeting === null) return false
  socket.unshift(greeting)
  return greeting.toString().startsWith('Not allowed at this time')
}
