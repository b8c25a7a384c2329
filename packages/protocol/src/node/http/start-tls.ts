import { once } from 'node:events'
import { isIP, type Socket } from 'node:net'
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls'
import { type ConnectLimits, timeoutError } from './connect-tcp.ts'

export type TlsOptions = ConnectLimits &
  Pick<ConnectionOptions, 'ca' | 'secureContext' | 'rejectUnauthorized'>

/** The name that a TLS client sends, by which a load balancer may choose the backend. An address has none. */
const serverNameOf = (host: string): string => (isIP(host) === 0 ? host.replace(/\.$/, '') : '')

/**
 * Node's HTTP client takes unread bytes on a socket for a stale response, and fails with "socket hang up".
 * But a TLS 1.3 server sends its session tickets at any time after the handshake, and Node has no option for
 * that.
 */
const allowUnreadTickets = (tls: TLSSocket): void =>
  void Object.assign(Reflect.get(tls, '_handle') as object, { hasPendingRead: () => false })

/** Completes a TLS handshake on an open connection. The socket may then be given to `node:http` or `ws`. */
export const startTls = async (
  socket: Socket,
  host: string,
  { timeoutMs, signal, ...options }: TlsOptions,
): Promise<TLSSocket> => {
  const tls = connect({ ...options, socket, host, servername: serverNameOf(host) })
  // An error must not be unhandled while the caller has no listener yet.
  tls.on('error', () => undefined)
  const deadline =
    timeoutMs === undefined ? undefined : setTimeout(() => tls.destroy(timeoutError(timeoutMs)), timeoutMs)
  try {
    await once(tls, 'secureConnect', { signal })
    allowUnreadTickets(tls)
    return tls
  } catch (error) {
    tls.destroy()
    throw error
  } finally {
    clearTimeout(deadline)
  }
}
