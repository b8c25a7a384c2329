import { request } from 'node:https'
import { K3S_LAYOUT, TIME_LIMITS_MS } from '@drover/protocol'
import { type AbsolutePath, absolutePath } from '../path.ts'
import { readCertificates } from './loopback.ts'

/** The rafthttp endpoint that etcd members use to probe each other. */
const PROBE_PATH = '/raft/probing'
/** A peer's kernel accepts the connection however busy the peer is, so a host that is off costs only this. */
const CONNECT_TIMEOUT_MS = 1_500
const TLS = `${K3S_LAYOUT.data}/server/tls/etcd`

/**
 * Returns true if an etcd member responds to a raft probe at its peer URL. Authenticates with this host's
 * peer certificate.
 */
export const probeEtcdPeer = async (peer: string, folder: string = TLS): Promise<boolean> => {
  const at = (file: string): AbsolutePath => absolutePath(`${folder}/${file}`)
  const files = await readCertificates({
    ca: at('peer-ca.crt'),
    cert: at('peer-server-client.crt'),
    key: at('peer-server-client.key'),
  })
  if (files === null || !peer.startsWith('https://') || !URL.canParse(PROBE_PATH, peer)) return false
  return new Promise((resolve) => {
    const sent = request(
      new URL(PROBE_PATH, peer),
      { ...files, agent: false, signal: AbortSignal.timeout(TIME_LIMITS_MS.response) },
      (response) => {
        response.resume()
        resolve(response.statusCode === 200)
      },
    )
    sent.on('socket', (socket) => {
      // On a busy host the timer may fire before the event loop has seen the connection.
      const giveUp = (): void => void (socket.connecting && sent.destroy())
      setTimeout(() => setImmediate(giveUp), CONNECT_TIMEOUT_MS).unref()
    })
    sent.on('error', () => resolve(false))
    sent.end()
  })
}
