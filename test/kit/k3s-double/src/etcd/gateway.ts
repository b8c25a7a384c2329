import { once } from 'node:events'
import { connect, createServer } from 'node:net'

/**
 * Forwards loopback port 2382 to etcd's JSON gateway, which this etcd serves on 2379. It is a plain TCP
 * proxy, so etcd handles TLS.
 */
export async function openGateway(loopback: string): Promise<void> {
  const listener = createServer((client) => {
    const etcd = connect(2379, loopback)
    const end = (): void => {
      client.destroy()
      etcd.destroy()
    }
    for (const socket of [client, etcd]) socket.on('error', end).on('close', end)
    client.pipe(etcd)
    etcd.pipe(client)
  })
  listener.listen(2382, loopback)
  await once(listener, 'listening')
}
