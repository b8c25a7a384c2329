import { appendFileSync, writeFileSync } from 'node:fs'
import { K3S_LAYOUT } from '@drover/protocol'
import { type EtcdMember, peerUrl } from '../../kit/etcd-model/member.ts'
import { updateHostState } from '../../kit/fake-host/host-state.ts'
import { setSimEtcdPeers } from '../../kit/fake-host/sim-etcd.ts'
import { simSystemctl } from '../../kit/fake-host/sim-systemd.ts'

export const REJOIN_CASE = 'k3s.start for a removed member'

export const REMOVED_MEMBER: EtcdMember = { id: '1', name: 'one-00000001', ip: '10.0.0.11', learner: false }
export const OTHER_VOTERS: readonly EtcdMember[] = [
  { id: '2', name: 'two-00000002', ip: '10.0.0.12', learner: false },
  { id: '3', name: 'three-00000003', ip: '10.0.0.13', learner: false },
]

export const REJOIN_PARAMS = {
  initialises: false,
  datastore: 'etcd',
  voters: OTHER_VOTERS.map(({ name, ip }) => ({ name, peer: peerUrl(ip) })),
} as const

/** Turns a running etcd server into one whose member was removed, and whose k3s hangs without a tombstone. */
export const removeOwnMember = (root: string): void => {
  appendFileSync(`${root}${K3S_LAYOUT.dropIn}`, 'server: "https://10.0.0.12:6443"\n')
  writeFileSync(`${root}${K3S_LAYOUT.data}/server/db/etcd/name`, REMOVED_MEMBER.name)
  setSimEtcdPeers(root, OTHER_VOTERS)
  simSystemctl(root, 'restart', 'k3s')
  updateHostState(root, (state) => Object.assign(state, { isRemoved: true, ledger: [] }))
}
