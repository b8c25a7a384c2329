import type { Socket } from 'node:net'
import { pipeline } from 'node:stream'

/** Pipes two sockets to each other, including EOF. An error on either destroys both. */
export function pipeSockets(near: Socket, far: Socket): void {
  const after = (error: Error | null | undefined): void => {
    if (!error) return
    near.destroy()
    far.destroy()
  }
  pipeline(near, far, after)
  pipeline(far, near, after)
}
