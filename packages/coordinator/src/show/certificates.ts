import { X509Certificate } from 'node:crypto'
import type { CertificatesShown, HostCertificates, HostId } from '@drover/protocol'
import { onceFor } from '../once-for.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { nameOf } from '../world/name-of.ts'
import type { World } from '../world/world.ts'

type Ends = Pick<CertificatesShown, 'endsAt' | 'unknown' | 'certificates'>
type Ended = HostCertificates['leaves']

/** Sorts a group of certificates by expiry, earliest first. */
const endsOf = onceFor((files: Ended): Ends => {
  const certificates = Object.entries(files)
    .map(([file, endsAt]) => ({ file, endsAt }))
    .toSorted((a, b) => a.endsAt - b.endsAt || (a.file < b.file ? -1 : 1))
  const endsAt = certificates[0]?.endsAt ?? null
  return { endsAt, unknown: endsAt === null ? 'not-told' : null, certificates }
})

const unknownEnds = (unknown: NonNullable<Ends['unknown']>): Ends => ({
  endsAt: null,
  unknown,
  certificates: [],
})
const oneEnd = (endsAt: number | null): Ends =>
  endsAt === null ? unknownEnds('not-told') : { endsAt, unknown: null, certificates: [] }

/**
 * Returns a host's last certificate report: null if it hasn't reported yet, or undefined if its Drover agent
 * is too old to.
 */
const toldBy = (world: World, id: HostId): HostCertificates | null | undefined => {
  const state = world.hosts.get(id)?.inventory.sections.state
  return state === undefined ? null : state.certificates
}

const ofHost = (world: World, { name, settled }: ClusterRow, id: HostId): readonly CertificatesShown[] => {
  const told = toldBy(world, id)
  const about = { cluster: name as CertificatesShown['cluster'], host: nameOf(world, id) }
  if (!told) return [{ ...about, use: 'k3s', ...unknownEnds(told === null ? 'not-told' : 'old-agent') }]
  const k3s: CertificatesShown = { ...about, use: 'k3s', ...endsOf(told.leaves) }
  return settled.roles[id] === 'server' ? [k3s, { ...about, use: 'api', ...oneEnd(told.served) }] : [k3s]
}

/**
 * Returns the cluster's CAs from the first server that reports any, because all servers have the same ones.
 */
const ofCluster = (
  world: World,
  { name, settled }: ClusterRow,
  ids: readonly HostId[],
): CertificatesShown => {
  const told = ids.filter((id) => settled.roles[id] === 'server').map((id) => toldBy(world, id))
  const first = told.find((one) => Object.keys(one?.authorities ?? {}).length > 0)
  const isOld = told.length > 0 && told.every((one) => one === undefined)
  return {
    cluster: name as CertificatesShown['cluster'],
    host: null,
    use: 'ca',
    ...(first ? endsOf(first.authorities) : unknownEnds(isOld ? 'old-agent' : 'not-told')),
  }
}

const endOfPem = (pem: string): number => new X509Certificate(pem).validToDate.getTime()

/**
 * Lists the certificates of all clusters and the coordinator, earliest expiry first. `own` is the
 * coordinator's certificate in PEM.
 */
export const showCertificates = (world: World, own: string): CertificatesShown[] => {
  const coordinator = { cluster: null, host: null, use: 'coordinator', ...oneEnd(endOfPem(own)) } as const
  const ofClusters = [...world.clusters.values()].flatMap((cluster) => {
    const ids = Object.keys(cluster.settled.roles) as HostId[]
    return [ofCluster(world, cluster, ids), ...ids.flatMap((id) => ofHost(world, cluster, id))]
  })
  return [coordinator, ...ofClusters].toSorted((a, b) => (a.endsAt ?? Infinity) - (b.endsAt ?? Infinity))
}
