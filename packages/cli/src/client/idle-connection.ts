import type { TLSSocket } from 'node:tls'
import type { Profile } from './profile.ts'

/** Far below the coordinator's 10 s, so that it doesn't close a connection just as a request is sent. */
const MAX_IDLE_MS = 1_000

/** Keeps one verified connection between a command's requests, which saves their TLS handshakes. */
export type IdleConnection = {
  readonly keep: (socket: TLSSocket, target: Profile) => void
  readonly take: (target: Profile) => TLSSocket | undefined
}

export const createIdleConnection = (): IdleConnection => {
  let idle: { socket: TLSSocket; target: Profile; timer: NodeJS.Timeout } | undefined
  const remove = (): TLSSocket | undefined => {
    const socket = idle?.socket
    socket?.off('error', close)
    clearTimeout(idle?.timer)
    idle = undefined
    return socket
  }
  const close = (): void => void remove()?.destroy()
  return {
    keep: (socket, target) => {
      close()
      socket.on('error', close)
      idle = { socket: socket.unref(), target, timer: setTimeout(close, MAX_IDLE_MS).unref() }
    },
    take: ({ url, pin }) =>
      idle?.target.url === url && idle.target.pin === pin && idle.socket.writable
        ? remove()?.ref()
        : undefined,
  }
}
