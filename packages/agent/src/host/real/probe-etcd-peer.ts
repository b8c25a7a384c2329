import { request } from 'node:https'
import { K3S_LAYOUT } from '@drover/protocol'
import { type AbsolutePath, absolutePath } from '../path.ts'
import { readCertificates } from './loopback.ts'

/** The rafthttp endpoint that etcd members use to probe each other. */
const PROBE_PATH = '/raft/probing'
const TIMEOUT_MS = 1_000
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
      { ...files, agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) },
      (response) => {
        response.resume()
        resolve(response.statusCode === 200)
      },
    )
    sent.on('error', () => resolve(false))
    sent.end()
  })
}
