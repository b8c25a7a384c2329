import { request } from 'node:https'
import { K3S } from '@drover/protocol'
import { type AbsolutePath, absolutePath } from '../path.ts'
import { readCertificates } from './loopback.ts'

/** The rafthttp endpoint that etcd members use to probe each other. */
const PROBING = '/raft/probing'
const LIMIT_MS = 1_000
const TLS = `${K3S.data}/server/tls/etcd`

/**
 * Returns true if an etcd member responds to a raft probe at its peer URL. Authenticates with this host's
 * peer certificate.
 */
export const peerHears = async (peer: string, folder: string = TLS): Promise<boolean> => {
  const at = (file: string): AbsolutePath => absolutePath(`${folder}/${file}`)
  const files = await readCertificates({
    ca: at('peer-ca.crt'),
    cert: at('peer-server-client.crt'),
    key: at('peer-server-client.key'),
  })
  if (files === null || !peer.startsWith('https://') || !URL.canParse(PROBING, peer)) return false
  return new Promise((resolve) => {
    const asked = request(
      new URL(PROBING, peer),
      { ...files, agent: false, signal: AbortSignal.timeout(LIMIT_MS) },
      (response) => {
        response.resume()
        resolve(response.statusCode === 200)
      },
    )
    asked.on('error', () => resolve(false))
    asked.end()
  })
}
