import { once } from 'node:events'
import { connect, createSecureContext, type TLSSocket } from 'node:tls'
import { dataDirAt } from '../../packages/coordinator/src/system/data-dir.ts'
import { rawFrame, upgradeRequest } from '../../test/kit/wire/raw-socket.ts'
import { pidOf, readProcessMemory, stopProcess } from '../process-stats.ts'
import { forkBenchProcess, nextChildMessage } from './child-process.ts'

const PARALLEL = 8

/**
 * Returns the resident MB of a bare server with the coordinator's certificate, after one message on each
 * connection.
 */
export const measureBareServer = async (root: string, connections: number): Promise<number> => {
  const { tlsKey, tlsCertificate } = dataDirAt(root)
  const server = forkBenchProcess('bare-server', [tlsKey, tlsCertificate])
  const sockets: TLSSocket[] = []
  const secureContext = createSecureContext({ ca: [] })
  try {
    const port = await nextChildMessage<number>(server)
    const openAll = async (): Promise<void> => {
      while (sockets.length < connections) {
        const socket = connect({ host: '127.0.0.1', port, secureContext, rejectUnauthorized: false })
        sockets.push(socket)
        for (const bytes of [upgradeRequest(), rawFrame(new Uint8Array(100))]) {
          socket.write(bytes)
          await once(socket, 'data')
        }
      }
    }
    await Promise.all(Array.from({ length: PARALLEL }, openAll))
    return readProcessMemory(pidOf(server)).resident
  } finally {
    for (const socket of sockets) socket.destroy()
    await stopProcess(server)
  }
}
