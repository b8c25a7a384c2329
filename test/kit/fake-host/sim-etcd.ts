import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { DroverError, ETCD_PORTS, K3S_LAYOUT } from '@drover/protocol'
import type { LoopbackResponse, LoopbackRequest, EtcdSnapshotRequest } from '@drover/agent'
import { type EtcdPeer, parseEtcdPeers } from '../../../packages/agent/src/core/etcd/removal.ts'
import {
  checkPromoteLearner,
  checkRemoveMember,
  type MemberSeenByLeader,
} from '../etcd-model/membership-changes.ts'
import {
  memberChangeResponse,
  type GatewayMemberState,
  handleGatewayRequest,
  healthResponse,
  peerMembersBody,
} from '../etcd-model/gateway.ts'
import { type EtcdMember, memberName, peerUrl, votersOf } from '../etcd-model/member.ts'
import { type EtcdRefusal, ETCD_REFUSALS } from '../etcd-model/refusals.ts'
import { readK3sSetting } from '../host-model/k3s.ts'
import { updateHostState, readHostState, type FakeHostState, type SimEtcd } from './host-state.ts'

const DATA = `${K3S_LAYOUT.data}/server/db/etcd/member/snap/db`
/** An etcd database always consists of complete pages. */
const PAGES = Buffer.alloc(8 * 512, 'page')

const TLS = ['server-ca.crt', 'client.crt', 'client.key'].map(
  (name) => `${K3S_LAYOUT.data}/server/tls/etcd/${name}`,
)

/** Initializes a server's etcd: creates its data directory and client certificates, and adds it as a voter. */
export const initSimEtcd = (root: string, state: FakeHostState, dropIn: string): void => {
  mkdirSync(`${root}${K3S_LAYOUT.data}/server/db/etcd/member/wal`, { recursive: true, mode: 0o700 })
  mkdirSync(`${root}${K3S_LAYOUT.data}/server/db/etcd/member/snap`, { recursive: true, mode: 0o700 })
  writeFileSync(`${root}${DATA}`, PAGES, { mode: 0o600 })
  mkdirSync(`${root}${K3S_LAYOUT.data}/server/tls/etcd`, { recursive: true, mode: 0o700 })
  for (const path of TLS) writeFileSync(`${root}${path}`, 'pem', { mode: 0o600 })
  const own = {
    id: '11757004636526054976',
    name: memberName(readK3sSetting(dropIn, 'node-name'), 0x56d8ffb8),
    ip: readK3sSetting(dropIn, 'node-ip'),
    learner: false,
  }
  state.etcd = { id: own.id, healthy: true, members: [own], keys: [], cut: false, coming: null }
}

/**
 * Simulates a server joining this host's etcd. It appears as a learner after two polls, and is in sync after
 * one refused promotion.
 */
export const simulateEtcdJoin = (root: string, member: Omit<EtcdMember, 'learner'>): void =>
  updateHostState(root, ({ etcd }) => {
    if (etcd !== null) etcd.coming = { ...member, learner: true, looks: 2, refusals: 1 }
  })

/** Lets each of these voters serve a member list with all of them, and the `others`. */
export const setSimEtcdPeers = (
  root: string,
  voters: readonly EtcdMember[],
  others: readonly EtcdMember[] = [],
): void =>
  updateHostState(root, (state) => {
    state.etcdPeers = Object.fromEntries(voters.map(({ ip }) => [peerUrl(ip), [...voters, ...others]]))
  })

export const listSimPeerMembers = (root: string, peer: string): readonly EtcdPeer[] | null => {
  const members = readHostState(root).etcdPeers[peer]
  return members === undefined ? null : parseEtcdPeers(peerMembersBody(members))
}

const advanceJoin = (etcd: SimEtcd): void => {
  if (etcd.coming === null || etcd.members.some(({ id }) => id === etcd.coming?.id)) return
  etcd.coming.looks -= 1
  const { id, name, ip, learner, looks } = etcd.coming
  if (looks <= 0) etcd.members.push({ id, name, ip, learner })
}

/**
 * Handles a request to a fake host's etcd, or returns null if etcd wouldn't answer it. Listing the members
 * advances a pending join.
 */
export const handleSimEtcdRequest = (root: string, request: LoopbackRequest): LoopbackResponse | null => {
  const { port, pathname, protocol } = new URL(request.url)
  const { etcd } = readHostState(root)
  if (etcd === null) return null
  if (protocol === 'http:') return port === String(ETCD_PORTS.metrics) ? healthResponse(etcd.healthy) : null
  const hasFiles = [request.ca, request.cert, request.key].every(
    (path) => path !== undefined && existsSync(`${root}${path}`),
  )
  if (port !== String(ETCD_PORTS.gateway) || !hasFiles || request.body === undefined) return null
  if (pathname.endsWith('/member/list') && etcd.coming !== null)
    updateHostState(root, (state) => {
      if (state.etcd !== null) advanceJoin(state.etcd)
    })
  return handleGatewayRequest(
    gatewayStateOf(readHostState(root).etcd ?? etcd, pathname),
    pathname,
    request.body,
  )
}

/** An unhealthy member still knows its leader, but its linearizable reads time out. */
const gatewayStateOf = (
  { id, members, keys, healthy, space }: SimEtcd,
  path: string,
): GatewayMemberState => ({
  ...(space === undefined ? {} : { space }),
  id,
  members,
  keys,
  leader: healthy || !path.endsWith('/range') ? (votersOf(members)[0]?.id ?? null) : null,
})

/** Writes a snapshot of the fake host's etcd: the data followed by its SHA-256. */
export const saveSimEtcdSnapshot = (root: string, { to, onBytes }: EtcdSnapshotRequest): number => {
  if (readHostState(root).units['k3s']?.active !== 'active' || !existsSync(`${root}${DATA}`))
    throw new DroverError('etcd.copy', "etcd on this host isn't responding")
  const pages = readFileSync(`${root}${DATA}`)
  const copy = Buffer.concat([pages, createHash('sha256').update(pages).digest()])
  writeFileSync(`${root}${to}`, copy, { mode: 0o600 })
  onBytes(copy.length)
  return copy.length
}

const leaderViewOf = ({ members, coming }: SimEtcd): readonly MemberSeenByLeader[] =>
  members.map((member) => ({
    ...member,
    synced: coming?.id !== member.id || coming.refusals <= 0,
    connectedMs: Infinity,
  }))

/** A membership change and its precondition check. */
type Change = {
  readonly kind: 'promote' | 'remove'
  readonly check: (members: readonly MemberSeenByLeader[], id: string) => EtcdRefusal | null
  readonly make: (etcd: SimEtcd) => void
}

const change = (root: string, id: string, { kind, check, make }: Change): LoopbackResponse | null =>
  updateHostState(root, ({ etcd, ledger }) => {
    if (etcd === null) return memberChangeResponse(ETCD_REFUSALS.noMember)
    const refusal = check(leaderViewOf(etcd), id)
    if (refusal !== null) {
      if (etcd.coming?.id === id) etcd.coming.refusals -= 1
      return memberChangeResponse(refusal)
    }
    ledger.push(`${kind} ${etcd.members.find((member) => member.id === id)?.name ?? ''}`)
    make(etcd)
    return memberChangeResponse(etcd.members)
  })

export const promoteSimLearner = (root: string, id: string): LoopbackResponse | null =>
  change(root, id, {
    kind: 'promote',
    check: checkPromoteLearner,
    make: (etcd) => {
      etcd.members = etcd.members.map((one) => (one.id === id ? { ...one, learner: false } : one))
    },
  })

export const removeSimMember = (root: string, id: string): LoopbackResponse | null =>
  change(root, id, {
    kind: 'remove',
    check: checkRemoveMember,
    make: (etcd) => {
      etcd.members = etcd.members.filter((one) => one.id !== id)
      etcd.coming = null
    },
  })
