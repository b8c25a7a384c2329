import { X509Certificate } from 'node:crypto'
import type { CertificatesResponse, HostCertificates, HostId } from '@drover/protocol'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { memberIdsIn, serverIdsIn } from '../../fleet/state/queries.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

type Expiry = Pick<CertificatesResponse, 'endsAt' | 'unknown' | 'certificates'>
type ExpiryByFile = HostCertificates['leaves']

/** Sorts a group of certificates by expiry, earliest first. */
const expiryOfFiles = memoizeByIdentity((files: ExpiryByFile): Expiry => {
  const certificates = Object.entries(files)
    .map(([file, endsAt]) => ({ file, endsAt }))
    .toSorted((a, b) => a.endsAt - b.endsAt || (a.file < b.file ? -1 : 1))
  const endsAt = certificates[0]?.endsAt ?? null
  return { endsAt, unknown: endsAt === null ? 'not-told' : null, certificates }
})

const unknownExpiry = (unknown: NonNullable<Expiry['unknown']>): Expiry => ({
  endsAt: null,
  unknown,
  certificates: [],
})
const singleExpiry = (endsAt: number | null): Expiry =>
  endsAt === null ? unknownExpiry('not-told') : { endsAt, unknown: null, certificates: [] }

/**
 * Returns a host's last certificate report: null if it hasn't reported yet, or undefined if its Drover agent
 * is too old to.
 */
const reportedCertificates = (fleet: FleetState, id: HostId): HostCertificates | null | undefined => {
  const state = fleet.hosts.get(id)?.inventory.sections.state
  return state === undefined ? null : state.certificates
}

const hostCertificates = (
  state: FleetState,
  { name, resolved }: ClusterRow,
  id: HostId,
): readonly CertificatesResponse[] => {
  const reported = reportedCertificates(state, id)
  const owner = { cluster: name as CertificatesResponse['cluster'], host: hostNameOf(state, id) }
  if (!reported)
    return [{ ...owner, use: 'k3s', ...unknownExpiry(reported === null ? 'not-told' : 'old-agent') }]
  const k3s: CertificatesResponse = { ...owner, use: 'k3s', ...expiryOfFiles(reported.leaves) }
  return resolved.roles[id] === 'server'
    ? [k3s, { ...owner, use: 'api', ...singleExpiry(reported.served) }]
    : [k3s]
}

/** Returns the cluster's CAs from the first server that reports any, because all servers have the same ones. */
const clusterAuthorities = (state: FleetState, { name, resolved }: ClusterRow): CertificatesResponse => {
  const reported = serverIdsIn(resolved.roles).map((id) => reportedCertificates(state, id))
  const first = reported.find((one) => Object.keys(one?.authorities ?? {}).length > 0)
  const isOld = reported.length > 0 && reported.every((one) => one === undefined)
  return {
    cluster: name as CertificatesResponse['cluster'],
    host: null,
    use: 'ca',
    ...(first ? expiryOfFiles(first.authorities) : unknownExpiry(isOld ? 'old-agent' : 'not-told')),
  }
}

/** `own` is the coordinator's certificate in PEM. */
export const coordinatorCertificate = (own: string): CertificatesResponse => ({
  cluster: null,
  host: null,
  use: 'coordinator',
  ...singleExpiry(new X509Certificate(own).validToDate.getTime()),
})

export const clusterCertificates = (
  state: FleetState,
  cluster: ClusterRow,
): readonly CertificatesResponse[] => [
  clusterAuthorities(state, cluster),
  ...memberIdsIn(cluster.resolved.roles).flatMap((id) => hostCertificates(state, cluster, id)),
]

/** Lists the certificates of all clusters and the coordinator, earliest expiry first. */
export const certificatesView = (state: FleetState, own: string): CertificatesResponse[] =>
  [
    coordinatorCertificate(own),
    ...[...state.clusters.values()].flatMap((cluster) => clusterCertificates(state, cluster)),
  ].toSorted((a, b) => (a.endsAt ?? Infinity) - (b.endsAt ?? Infinity))
