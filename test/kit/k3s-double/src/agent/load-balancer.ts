import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { writeAtomically } from '../files.ts'
import type { FakeK3sContext } from '../context.ts'

/** How long a server may take to accept before the next one is tried. */
const CONNECT_MS = 2000

/** The k3s agent's local load balancer for the servers. */
export type LoadBalancer = { readonly url: string; readonly update: (addresses: readonly string[]) => void }

/** Proxies a connection to the first of these servers that accepts it. */
function pipe(client: Socket, [address, ...others]: readonly string[]): void {
  if (address === undefined || client.destroyed) return void client.destroy()
  const { hostname, port } = new URL(`https://${address}`)
  const server = connect(Number(port || '443'), hostname.replace(/^\[|\]$/g, '')).setTimeout(CONNECT_MS)
  const next = (): void => {
    server.destroy()
    pipe(client, others)
  }
  server.once('timeout', next).once('error', next)
  server.once('connect', () => {
    server.setTimeout(0).off('timeout', next).off('error', next)
    const end = (): void => {
      client.destroy()
      server.destroy()
    }
    for (const socket of [client, server]) socket.on('error', end).on('close', end)
    client.pipe(server)
    server.pipe(client)
  })
}

/**
 * Listens on 127.0.0.1:6444 and proxies each connection to the first server that accepts it, trying the
 * configured server last. Persists the server list to disk.
 */
export async function startLoadBalancer(context: FakeK3sContext, serverUrl: string): Promise<LoadBalancer> {
  const first = new URL(serverUrl)
  const fallback = `${first.hostname}:${first.port || '443'}`
  const known: string[] = []
  const listener = createServer((client) => {
    client.on('error', () => client.destroy())
    pipe(client, [...new Set([...known, fallback])])
  })
  listener.listen(6444, '127.0.0.1')
  await once(listener, 'listening')
  context.log('info', `Updated load balancer k3s-agent-load-balancer default server: ${fallback}`)
  context.log(
    'info',
    `Running load balancer k3s-agent-load-balancer 127.0.0.1:6444 -> [] [default: ${fallback}]`,
  )
  return {
    url: 'https://127.0.0.1:6444',
    update: (addresses) => {
      if (addresses.length === 0 || String(addresses) === String(known)) return
      known.splice(0, known.length, ...addresses)
      const state = { ServerURL: serverUrl, ServerAddresses: addresses }
      writeAtomically(`${context.paths.agent}/etc/k3s-agent-load-balancer.json`, JSON.stringify(state))
      context.log(
        'info',
        `Updated load balancer k3s-agent-load-balancer server addresses -> [${addresses.join(' ')}] [default: ${fallback}]`,
      )
    },
  }
}
