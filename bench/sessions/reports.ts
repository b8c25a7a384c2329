// What the hosts of a long-running cluster report. Scripted hosts report much less, so this adds the rest.
import { createHash } from 'node:crypto'
import type { Inventory, ReportedFacts, Role, SnapshotFact, ToCoordinatorBody } from '@drover/protocol'
import { CERTIFICATE_FILES } from '../../packages/agent/src/core/k3s/certificates.ts'

export type HostReports = {
  readonly facts: ToCoordinatorBody<'facts'>
  /** Only a server has Nodes. */
  readonly nodes: ToCoordinatorBody<'nodes'> | null
  readonly inventory: Inventory
}

export type Member = { readonly name: string; readonly ip: string; readonly role: Role }
type Place = {
  readonly cluster: string
  readonly host: Member
  readonly members: readonly Member[]
  readonly now: number
}

const HOUR_MS = 3_600_000
const YEAR_MS = 365 * 86_400_000
/** The spec's default. */
const SNAPSHOTS_KEPT = 8

const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex')
const etcdIdOf = ({ name }: Member): string => String(Number.parseInt(digestOf(name).slice(0, 13), 16))
const etcdNameOf = ({ name }: Member): string => `${name}-${digestOf(name).slice(0, 8)}`
const serversOf = ({ members }: Place): readonly Member[] => members.filter(({ role }) => role === 'server')

const snapshotsOf = (place: Place): SnapshotFact[] => {
  const { cluster, host, now } = place
  const servers = serversOf(place)
  const leader = etcdIdOf(place.members[0] ?? host)
  return Array.from({ length: SNAPSHOTS_KEPT }, (_, index) => {
    const at = now - (1 + 6 * index) * HOUR_MS
    const revision = { before: 9_000_000 - index, after: 9_000_010 - index }
    const etcd = {
      member: etcdIdOf(host),
      revision,
      leader: { before: leader, after: leader },
      members: servers.map(etcdNameOf),
    }
    return {
      name: `scheduled-${new Date(at).toISOString().replaceAll(/\D/g, '').slice(0, 12)}`,
      cluster: cluster as SnapshotFact['cluster'],
      incarnation: 1,
      datastore: servers.length > 1 ? 'etcd' : 'sqlite',
      at,
      bytes: 25_000_000 + index,
      sha256: digestOf(`${host.name} ${String(index)}`),
      grade: 'consistent',
      objects: 1_500 + index,
      version: 'v1.36.2+k3s1',
      token: digestOf(cluster).slice(0, 12),
      ...(servers.length > 1 ? { etcd } : {}),
      opens: true,
    }
  })
}

const etcdFactsOf = (place: Place): Pick<ReportedFacts, 'etcd' | 'peers'> => {
  const servers = serversOf(place)
  const { host } = place
  if (servers.length === 1) return { etcd: null, peers: null }
  const members = servers.map((one) => ({
    id: etcdIdOf(one),
    name: etcdNameOf(one),
    peer: `https://${one.ip}:2380`,
    learner: false,
  }))
  const space = { usedMb: 21, diskMb: 34, quotaMb: 2_048, full: false }
  const leader = members[0]?.id ?? null
  return {
    etcd: { id: etcdIdOf(host), member: 'voter', healthy: true, leader, raftIndex: 1, members, space },
    peers: servers.filter((one) => one !== host).map(etcdIdOf),
  }
}

const inventoryOf = ({ hardware, network, state }: Inventory, { host, members, now }: Place): Inventory => {
  if (hardware === undefined || network === undefined || state === undefined) throw new Error('no inventory')
  const unique = digestOf(host.name)
  const offset = Number.parseInt(unique.slice(0, 7), 16)
  const expiries = (files: readonly string[], years: number): Record<string, number> =>
    Object.fromEntries(files.map((file) => [file, now + years * YEAR_MS - offset]))
  const { leaves, authorities } = CERTIFICATE_FILES[host.role]
  const route = (dst: string, via: string | null) => ({ dst, via, dev: 'eth0', metric: 100, table: 'main' })
  return {
    hardware: {
      ...hardware,
      system: { ...hardware.system, uuid: unique.slice(0, 36) },
      disks: [{ device: '/dev/nvme0n1', type: 'NVMe', sizeMb: 476_940, model: 'Example NVMe SSD 512GB' }],
    },
    network: {
      ...network,
      nics: network.nics.map((nic) => ({ ...nic, mac: unique.slice(0, 12).replaceAll(/(..)(?!$)/g, '$1:') })),
      routes: [
        route('default', '172.16.0.254'),
        route('172.16.0.0/24', null),
        ...members.map(({ ip }) => route(ip, null)),
      ].slice(0, 4),
    },
    state: {
      ...state,
      modules: {
        overlay: 'loaded',
        br_netfilter: 'loaded',
        nf_conntrack: 'loaded',
        vxlan: 'loaded',
        wireguard: 'available',
      },
      certificates: {
        leaves: expiries(leaves, 1),
        authorities: expiries(authorities, 10),
        served: host.role === 'server' ? now + YEAR_MS - offset : null,
      },
      traits: {
        controllers: ['cpuset', 'cpu', 'io', 'memory', 'hugetlb', 'pids', 'rdma', 'misc'],
        readOnly: [],
        data: { point: '/', noexec: false },
        mounts: [
          { point: '/', filesystem: 'ext4', freeMb: state.data.freeMb, noexec: false, readOnly: false },
        ],
        inotify: { instances: 8_192, watches: 524_288 },
        swapMb: 0,
        hostname: { name: host.name, resolves: true },
        kubernetes: [],
        run: { mb: 800, freeMb: 790, files: 1_000_000, freeFiles: 998_000 },
        oldData: { releases: { mb: 0, folders: [] }, etcdMb: 0, certificatesMb: 0, imagesMb: 900 },
        volumeTools: { iscsid: false, nfs: false, multipathd: false },
        pageKb: 4,
        volumes: { count: 0, names: [] },
      },
    },
  }
}

/** Adds snapshots, etcd's members, certificates and traits to a scripted host's reports. */
export const completeReports = ({ facts, nodes, inventory }: HostReports, place: Place): HostReports => {
  const { checkedNow: _checkedNow, ...message } = facts
  const ofServer =
    place.host.role === 'server' ? { snapshots: snapshotsOf(place), ...etcdFactsOf(place) } : {}
  return {
    facts: { ...message, facts: { ...message.facts, ...ofServer } },
    nodes,
    inventory: inventoryOf(inventory, place),
  }
}
