import { request } from 'node:https'
import { K3S_LAYOUT, TIME_LIMITS_MS } from '@drover/protocol'
import { type EtcdPeer, parseEtcdPeers } from '../../core/etcd/removal.ts'
import type { LoopbackResponse } from '../loopback.ts'
import { absolutePath, type AbsolutePath } from '../path.ts'
import { readBody, readCertificates } from './loopback.ts'

/**
 * A short timeout is safe, because even a busy peer's kernel accepts connections promptly. It limits the wait
 * for a host that is off.
 */
const CONNECT_TIMEOUT_MS = 1_500

/** Sends a GET request to an etcd member's peer URL, with the peer certificate in `folder`. */
const getFromPeer = async (peer: string, path: string, folder: string): Promise<LoopbackResponse | null> => {
  const at = (file: string): AbsolutePath => absolutePath(`${folder}/${file}`)
  const files = await readCertificates({
    ca: at('peer-ca.crt'),
    cert: at('peer-server-client.crt'),
    key: at('peer-server-client.key'),
  })
  if (files === null || !peer.startsWith('https://') || !URL.canParse(path, peer)) return null
  return new Promise((resolve) => {
    const sent = request(
      new URL(path, peer),
      { ...files, agent: false, signal: AbortSignal.timeout(TIME_LIMITS_MS.response) },
      (response) => resolve(readBody(response)),
    )
    sent.on('socket', (socket) => {
      // On a busy host the timer may fire before the event loop has seen the connection.
      const giveUp = (): void => {
        if (socket.connecting) sent.destroy()
      }
      setTimeout(() => setImmediate(giveUp), CONNECT_TIMEOUT_MS).unref()
    })
    sent.on('error', () => resolve(null))
    sent.end()
  })
}

/** Returns true if an etcd member responds to the probe that members send each other. */
export const probeEtcdPeer = async (peer: string, folder: string = K3S_LAYOUT.etcdTls): Promise<boolean> =>
  (await getFromPeer(peer, '/raft/probing', folder))?.status === 200

/** Returns the member list that an etcd member gives to its peers, or null if it doesn't respond. */
export const listMembersOfPeer = async (peer: string): Promise<readonly EtcdPeer[] | null> => {
  const response = await getFromPeer(peer, '/members', K3S_LAYOUT.etcdTls)
  return response?.status === 200 ? parseEtcdPeers(response.body) : null
}
