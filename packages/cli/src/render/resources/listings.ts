import {
  allLabelsOf,
  type Artifact,
  type ClusterResponse,
  formatMessage,
  type HostResponse,
  type NotificationChannelResponse,
  type RunResponse,
  type SnapshotResponse,
  type TaskResponse,
  type TokenResponse,
} from '@drover/protocol'
import {
  countDoneSteps,
  countTotalSteps,
  formatClusterVersion,
  formatDuration,
  formatSize,
  isHostFree,
} from '@drover/protocol/summary'
import type { SecretResponse } from '@drover/protocol/secrets'
import { findDownEndpointServer } from './api-endpoint.ts'
import type { ResourceListing } from '../text/list-output.ts'
import { formatAge, formatInterval, formatLatency } from '../text/units.ts'
import { runStateLabel } from '../runs/run.ts'
import { NO_CLUSTERS_TEXT } from './live-status.ts'
import { rebootLabel } from './os-updates.ts'

const UNUSABLE_TOKEN_REASONS: Readonly<Record<string, string>> = {
  'finding.join-token-no-creator': 'creator has no API token',
  'finding.join-token-old-pin': 'TLS key has changed',
}

/** The EXPIRES column of `get tokens`. `drover status` has the remedy for each warning. */
const tokenExpiryText = (token: TokenResponse, now: number): string => {
  const { revokedAt, expiresAt, usableUntil = expiresAt, warning } = token
  if (revokedAt !== null) return 'revoked'
  const stopped = UNUSABLE_TOKEN_REASONS[warning?.code ?? '']
  if (stopped !== undefined) return `unusable: ${stopped} (see drover status)`
  if (usableUntil < now) return 'expired'
  return `in ${formatDuration(usableUntil - now)}${warning === undefined ? '' : ' (expires soon; see drover status)'}`
}

const labels = (all: Readonly<Record<string, string>>): string =>
  Object.entries(all)
    .map(([key, value]) => `${key}=${value}`)
    .join(',') || '-'
const fsyncText = ({ inventory }: HostResponse): string => {
  const us = inventory.state?.data.fsyncP99Us ?? null
  return us === null ? '-' : formatLatency(us)
}
const routeOf = (route: { readonly via: string | null; readonly iface: string } | null): string =>
  route === null ? 'none' : `${route.via ?? '-'} on ${route.iface}`
const address = (host: HostResponse): string => {
  const iface = host.inventory.network?.defaultRoute?.iface
  const nic = host.inventory.network?.nics.find((one) => one.name === iface)
  return nic?.addresses.find((one) => !one.ip.includes(':'))?.ip ?? host.address ?? '-'
}

/** Returns a short label for a host's etcd member, e.g. `leader` or `voter, unhealthy`. */
export const etcdMemberLabel = (etcd: HostResponse['etcd']): string => {
  if (etcd === null) return '-'
  const part = etcd.leads ? 'leader' : etcd.member
  return etcd.healthy ? part : `${part}, unhealthy`
}

/**
 * An enrolled host is shown as `active` only while it is connected. A disconnected host is `unreachable`, or
 * `down` if its Node is also NotReady.
 */
export const hostStateLabel = ({ state, online, node, rebooting, poweredOff }: HostResponse): string => {
  if (poweredOff === true) return 'powered off'
  if (rebooting === true) return 'rebooting'
  if (state !== 'active' || online) return state
  return node === 'notReady' ? 'down' : 'unreachable'
}

/** Columns of `get hosts`. Ages are measured from `now` (ms). */
export const hostListing = (now: number): ResourceListing<HostResponse> => ({
  name: (host) => host.name,
  none: 'No hosts yet. Create a join command and run it on each machine: drover join-command --count 3',
  columns: [
    ['NAME', (host) => host.name],
    ['STATE', hostStateLabel],
    [
      'DROVER AGENT',
      (host) => (host.online ? 'connected' : `unreachable, last seen: ${formatAge(now, host.lastSeen)}`),
    ],
    ['CLUSTER', (host) => host.cluster ?? (isHostFree(host) ? '-' : '<has-k3s>')],
    ['ROLE', (host) => host.role ?? '-'],
    ['NODE', (host) => host.node ?? '-'],
    ['ADDRESS', address],
    ['CPUS', (host) => String(host.inventory.hardware?.cpu.cores ?? '-')],
    [
      'MEMORY',
      (host) =>
        host.inventory.hardware === undefined ? '-' : `${String(host.inventory.hardware.memoryMb)} MB`,
    ],
    ['REBOOT', rebootLabel],
    ['AGENT VERSION', (host) => host.agentVersion ?? '-'],
  ],
  wide: [
    ['DEFAULT ROUTE', (host) => routeOf(host.inventory.network?.defaultRoute ?? null)],
    ['FSYNC P99', fsyncText],
    ['CLOCK', ({ clockOffsetMs }) => (clockOffsetMs === null ? '-' : `${String(clockOffsetMs)} ms`)],
    [
      'OS',
      (host) =>
        host.inventory.hardware === undefined
          ? '-'
          : `${host.inventory.hardware.os.distro} ${host.inventory.hardware.os.release}`,
    ],
    ['ARCH', (host) => host.inventory.hardware?.os.arch ?? '-'],
    ['K3S', (host) => host.k3s?.version ?? '-'],
    ['ETCD', (host) => etcdMemberLabel(host.etcd)],
    ['LABELS', (host) => labels(allLabelsOf(host))],
    ['STALE', (host) => host.stale.join(',') || '-'],
  ],
})

/** The `cordoned` state hides whether a Node is Ready, so a cordoned Node counts as Ready while its k3s runs. */
const readyNodesLabel = ({ members }: ClusterResponse): string => {
  const cordoned = members.filter(({ node }) => node === 'cordoned')
  const ready = members.filter(
    ({ node, k3s }) => node === 'ready' || (node === 'cordoned' && k3s === 'active'),
  )
  const note = cordoned.length === 0 ? '' : ` (${String(cordoned.length)} cordoned)`
  return `${String(ready.length)}/${String(members.length)}${note}`
}

/** Columns of `get clusters`. */
export const clusterListing = (now: number): ResourceListing<ClusterResponse> => ({
  name: (cluster) => cluster.name,
  none: NO_CLUSTERS_TEXT,
  columns: [
    ['NAME', (cluster) => cluster.name],
    ['API', (cluster) => cluster.api],
    ['SERVERS', (cluster) => String(cluster.members.filter((member) => member.role === 'server').length)],
    ['AGENTS', (cluster) => String(cluster.members.filter((member) => member.role === 'agent').length)],
    ['READY', readyNodesLabel],
    [
      'VERSION',
      ({ members, spec }) => (spec === null ? '-' : formatClusterVersion(members, spec.k3s.version)),
    ],
    ['RUN', (cluster) => cluster.run ?? '-'],
    ['AGE', (cluster) => formatDuration(now - cluster.createdAt)],
  ],
  wide: [
    [
      'ENDPOINT',
      (cluster) =>
        `${cluster.apiEndpoint ?? '-'}${findDownEndpointServer(cluster) === null ? '' : ' (not responding)'}`,
    ],
    ['REVISION', (cluster) => String(cluster.revision)],
    [
      'WAITS',
      (cluster) =>
        cluster.waits.map((wait) => `${wait.on.join(', ')}: ${formatMessage(wait.reason)}`).join('; ') || '-',
    ],
  ],
})

const runStateWithFront = (run: RunResponse): string => {
  const wait = run.waits.find(({ reason }) => reason.code === 'wait.run')
  return wait === undefined ? runStateLabel(run) : `waiting: ${formatMessage(wait.reason)}`
}

/** Columns of `get runs`. */
export const runListing = (now: number): ResourceListing<RunResponse> => ({
  name: (run) => run.id,
  none: 'No runs yet.',
  columns: [
    ['ID', (run) => run.id],
    ['CLUSTER', (run) => run.cluster],
    ['STATE', runStateWithFront],
    ['STEPS', (run) => `${String(countDoneSteps(run))}/${String(countTotalSteps(run))}`],
    ['STARTED', (run) => formatAge(now, run.startedAt)],
    ['TOOK', (run) => formatDuration((run.endedAt ?? now) - run.startedAt)],
  ],
  wide: [
    ['PLAN', (run) => run.forecast],
    ['APPROVED BY', (run) => run.approvedBy],
    ['MESSAGE', (run) => (run.said === null ? '-' : formatMessage(run.said))],
  ],
})

/** A token, plus the owner's name and cluster scope (null for all clusters) if it is an API token. */
export type TokenWithOwner = TokenResponse & { readonly name?: string; readonly cluster?: string | null }

/** Columns of `get tokens`. */
export const tokenListing = (now: number): ResourceListing<TokenWithOwner> => ({
  name: (token) => token.id,
  none: 'No tokens.',
  columns: [
    ['ID', (token) => token.id],
    ['KIND', (token) => token.kind],
    ['NAME', (token) => token.name ?? '-'],
    ['ROLE', (token) => token.role],
    ['CLUSTER', (token) => token.cluster ?? '-'],
    ['USES LEFT', (token) => (token.usesLeft === null ? '-' : String(token.usesLeft))],
    ['EXPIRES', (token) => tokenExpiryText(token, now)],
  ],
  wide: [
    ['CREATED BY', (token) => token.createdBy],
    ['LABELS', (token) => labels(token.labels)],
    ['NETWORKS', (token) => token.cidr?.join(',') || '-'],
    ['APPROVAL', (token) => token.approve ?? '-'],
  ],
})

/** Columns of `get artifacts`. */
export const artifactListing = (now: number): ResourceListing<Artifact> => ({
  name: (artifact) => artifact.sha256,
  none: 'The cache is empty. To fill it: drover artifacts import k3s --version v1.36.2+k3s1',
  columns: [
    ['NAME', (artifact) => artifact.name],
    ['KIND', (artifact) => artifact.kind],
    ['VERSION', (artifact) => artifact.version],
    ['ARCH', (artifact) => artifact.arch],
    [
      'SIZE',
      ({ missing, size }) => (missing === true ? 'missing' : `${String(Math.round(size / 1_000_000))} MB`),
    ],
    ['AGE', (artifact) => formatDuration(now - artifact.addedAt)],
  ],
  wide: [['SHA-256', (artifact) => artifact.sha256]],
})

const locationOf = ({ host, copied }: SnapshotResponse): string =>
  host === null ? 'coordinator' : `${host}${copied === null ? '' : ', coordinator'}`

const gradeOf = ({ damage, earlierCluster, beforeEtcd, opens, grade }: SnapshotResponse): string => {
  if (damage !== undefined) return 'damaged'
  if (earlierCluster === true) return 'earlier cluster'
  if (beforeEtcd === true) return 'other datastore'
  return opens === false ? 'other token' : grade
}

/** Columns of `get snapshots`. */
export const snapshotListing = (now: number): ResourceListing<SnapshotResponse> => ({
  name: (snapshot) => snapshot.name,
  none: 'No snapshots yet. Take one: drover snapshot create CLUSTER',
  columns: [
    ['NAME', (snapshot) => snapshot.name],
    ['CLUSTER', (snapshot) => snapshot.cluster],
    ['WHERE', locationOf],
    ['AGE', ({ at }) => (at > now + 60_000 ? `${formatDuration(at - now)} ahead` : formatDuration(now - at))],
    ['SIZE', (snapshot) => formatSize(snapshot.bytes)],
    ['OBJECTS', (snapshot) => String(snapshot.objects)],
    ['VERSION', (snapshot) => snapshot.version],
    ['GRADE', gradeOf],
  ],
  wide: [
    ['TOKEN', (snapshot) => snapshot.token],
    ['SHA-256', (snapshot) => snapshot.sha256],
  ],
})

const statusOf = ({
  cluster,
  template,
  revision,
  approvedRevision,
  clusterExists,
}: SecretResponse): string => {
  if (!clusterExists) return `no such ${template === undefined ? 'cluster' : 'template'} yet`
  if (approvedRevision === null) return 'unused'
  if (approvedRevision === revision) return 'in use'
  return template === undefined
    ? `changed; run: drover apply ${cluster}`
    : 'changed; apply the template again'
}

/** Columns of `get secrets`. Ages are measured from `now` (ms). */
export const secretListing = (now: number): ResourceListing<SecretResponse> => ({
  name: ({ name }) => name,
  none: 'No secrets. Store one with: drover secret set NAME',
  columns: [
    ['NAME', ({ name }) => name],
    ['CLUSTER', ({ cluster, template }) => (template === undefined ? cluster : `template ${template}`)],
    ['REVISION', ({ revision }) => String(revision)],
    ['SET', ({ setAt }) => formatAge(now, setAt)],
    ['USED BY', ({ usedBy }) => usedBy.join(', ') || '-'],
    ['STATUS', statusOf],
  ],
})

const lastAlertText = ({ sentAt, failure }: NotificationChannelResponse, now: number): string => {
  if (failure !== null) return `FAILED: ${failure}`
  return sentAt === null ? '-' : formatAge(now, sentAt)
}

/** Columns of `get channels`. Ages are measured from `now` (ms). */
export const notificationChannelListing = (now: number): ResourceListing<NotificationChannelResponse> => ({
  name: ({ name }) => name,
  none: 'No notification channels. Add one with: drover notify add NAME --to URL',
  columns: [
    ['NAME', ({ name }) => name],
    ['FORMAT', ({ form }) => form],
    ['TO', ({ at }) => at],
    ['CLUSTER', ({ cluster }) => cluster ?? 'all'],
    ['QUIET', ({ quiet, timeZone }) => (quiet === null ? '-' : `${quiet} ${timeZone}`)],
    ['ALSO FROM', ({ hosts }) => (hosts === undefined ? '-' : hosts.join(', ') || 'no host')],
    ['LAST ALERT', (channel) => lastAlertText(channel, now)],
  ],
})

const lastError = ({ lastError: error }: TaskResponse, now: number): string => {
  if (error === null) return '-'
  return `${formatDuration(now - error.at)} ago: ${error.cluster === null ? '' : `${error.cluster}: `}${error.message}`
}

/** Columns of `get tasks`. Ages are measured from `now` (ms). */
export const taskListing = (now: number): ResourceListing<TaskResponse> => ({
  name: ({ name }) => name,
  none: 'No background tasks are running.',
  columns: [
    ['NAME', ({ name }) => name],
    ['EVERY', ({ everyMs }) => formatInterval(everyMs)],
    ['STATE', ({ state, failures }) => (state !== 'held' && failures.length > 0 ? 'failing' : state)],
    ['LAST RUN', ({ lastRun }) => (lastRun === null ? 'not yet' : formatAge(now, lastRun.at))],
    ['LAST ERROR', (task) => lastError(task, now)],
  ],
  wide: [['DESCRIPTION', ({ summary }) => summary]],
})
