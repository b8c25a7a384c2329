import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import type { Api } from '../../api/types.ts'
import { readSettings } from '../../system/data-dir.ts'
import { type RunningCoordinator, start } from '../start.ts'

const MAX_WAITING = 1_024

/**
 * Opens the port before the database. Connections that arrive early are held until the state is loaded, so
 * that clients wait through a restart instead of getting an error.
 */
export const startListeningFirst = async (
  options: Parameters<typeof start>[0],
): Promise<RunningCoordinator> => {
  const { host, port } = readSettings(options.dataDir).listen
  const waiting: Socket[] = []
  const server = createServer({ pauseOnConnect: true }, (socket) => {
    waiting.push(socket.on('error', () => undefined))
  })
  server.maxConnections = MAX_WAITING
  await once(server.listen({ host, port }), 'listening')
  const listen = async (app: Api): Promise<void> => {
    // Given a server, Node takes over its listening socket, and so keeps the kernel's queue too.
    await app.listen(Object.assign(server, { host: '' }))
    for (const socket of waiting.splice(0)) app.server.emit('connection', socket)
  }
  try {
    return await start({ ...options, listen })
  } catch (error) {
    server.close()
    for (const socket of waiting) socket.destroy()
    throw error
  }
}
