import { CliError } from '../cli-error.ts'
import { readAuditedRequests, readEvents } from '../queries/audit.ts'
import { backupRowsOf, fetchBackupStatus, fetchSnapshots } from '../queries/backups.ts'
import { listConditions } from '../queries/conditions.ts'
import { AUDIT_LISTING, eventListing } from '../render/resources/audit.ts'
import { renderBackups, renderBackupStatus } from '../render/resources/backups.ts'
import { certificateListing, certificateRows } from '../render/resources/certificates.ts'
import { renderConditionList } from '../render/resources/conditions.ts'
import { coordinatorListing } from '../render/resources/coordinators.ts'
import { renderEtcdMembers } from '../render/resources/etcd.ts'
import { scheduledJobListing } from '../render/resources/scheduled-jobs.ts'
import {
  artifactListing,
  clusterListing,
  hostListing,
  notificationChannelListing,
  runListing,
  secretListing,
  snapshotListing,
  taskListing,
  tokenListing,
} from '../render/resources/listings.ts'
import { renderList } from '../render/text/list-output.ts'
import { osUpdateListing, toOsUpdateRow } from '../render/resources/os-updates.ts'
import { renderPorts } from '../render/resources/ports.ts'
import { rolloutListing } from '../render/resources/rollouts.ts'
import { templateListing } from '../render/resources/templates.ts'
import { renderTopology } from '../render/resources/topology.ts'
import { versionListing } from '../render/resources/versions.ts'
import { parseDurationMinutes } from '../input/arguments.ts'
import { fetchClusters, fetchRun } from '../queries/resources.ts'
import { ADDON_LISTING } from '../render/resources/addons.ts'
import { planListing } from '../render/resources/plans.ts'
import { itemList, type ListDefinition } from './list-definition.ts'
import { renderSpec } from './render-spec.ts'
import { renderVolumes } from '../render/resources/volumes.ts'
import { renderWorkloads } from '../render/resources/workloads.ts'
import {
  fetchTokens,
  fetchTopology,
  fetchListedHosts,
  fetchListedClusters,
  fetchListedSnapshots,
  clusterQuery,
  idsIn,
} from './fetch-items.ts'

/** The lists of `drover get`, by name. */
export const LISTS = {
  hosts: itemList({
    noun: 'host',
    cluster: 'optional',
    takesNames: true,
    hasUniqueNames: true,
    flags: ['selector', 'health'],
    fetch: fetchListedHosts,
    listing: hostListing,
  }),
  clusters: itemList({
    noun: 'cluster',
    takesNames: true,
    hasUniqueNames: true,
    flags: ['health'],
    fetch: fetchListedClusters,
    listing: clusterListing,
  }),
  'os-updates': itemList({
    noun: 'host',
    cluster: 'optional',
    takesNames: true,
    hasUniqueNames: true,
    flags: ['selector'],
    fetch: async (io, query) => (await fetchListedHosts(io, query)).map(toOsUpdateRow),
    listing: osUpdateListing,
  }),
  spec: {
    cluster: 'required',
    render: (io, { cluster = '', output }) => renderSpec(io, cluster, output),
  },
  conditions: {
    cluster: 'optional',
    render: async (io, { cluster, output }) =>
      renderConditionList(await listConditions(io, cluster), output, io.now()),
  },
  events: {
    cluster: 'optional',
    flags: ['since'],
    render: async (io, query) => {
      const since =
        query.since === undefined ? undefined : io.now() - parseDurationMinutes(query.since) * 60_000
      const events = await readEvents(io, query.cluster, since)
      return renderList(events, eventListing(io.now()), query.output)
    },
  },
  plans: itemList({
    noun: 'plan',
    cluster: 'optional',
    takesNames: true,
    hasUniqueNames: true,
    fetch: (io, query) => {
      const ids = idsIn(query, 'fc')
      return ids.length === 0
        ? io.client().call('forecast.list', clusterQuery(query))
        : Promise.all(ids.map((id) => io.client().call('forecast.outline', { params: { id } })))
    },
    listing: planListing,
  }),
  runs: itemList({
    noun: 'run',
    cluster: 'optional',
    takesNames: true,
    hasUniqueNames: true,
    fetch: (io, query) => {
      const ids = idsIn(query, 'run')
      return ids.length === 0
        ? io.client().call('run.list', clusterQuery(query))
        : Promise.all(ids.map((id) => fetchRun(io, id)))
    },
    listing: runListing,
  }),
  rollouts: itemList({
    noun: 'rollout',
    takesNames: true,
    hasUniqueNames: true,
    fetch: (io, query) => {
      const ids = idsIn(query, 'ro')
      return ids.length === 0
        ? io.client().call('rollout.list')
        : Promise.all(ids.map((id) => io.client().call('rollout.read', { params: { id } })))
    },
    listing: rolloutListing,
  }),
  templates: itemList({
    noun: 'template',
    takesNames: true,
    hasUniqueNames: true,
    fetch: (io) => io.client().call('template.list'),
    listing: templateListing,
  }),
  addons: itemList({
    noun: 'add-on',
    cluster: 'optional',
    takesNames: true,
    fetch: async (io) =>
      (await fetchClusters(io, undefined)).flatMap(({ name, addons = [] }) =>
        addons.map((addon) => ({ cluster: name, ...addon })),
      ),
    listing: () => ADDON_LISTING,
  }),
  secrets: itemList({
    noun: 'secret',
    cluster: 'optional',
    takesNames: true,
    fetch: (io) => io.client().call('secret.list'),
    listing: secretListing,
  }),
  tokens: itemList({
    noun: 'token',
    takesNames: true,
    hasUniqueNames: true,
    flags: ['selector'],
    fetch: fetchTokens,
    listing: tokenListing,
  }),
  artifacts: itemList({
    noun: 'artifact',
    takesNames: true,
    fetch: (io) => io.client().call('artifact.list'),
    listing: artifactListing,
    nameOf: ({ name }) => name,
  }),
  snapshots: itemList({
    noun: 'snapshot',
    cluster: 'optional',
    takesNames: true,
    fetch: fetchListedSnapshots,
    listing: snapshotListing,
  }),
  backups: {
    cluster: 'optional',
    render: async (io, { cluster, output }) => {
      const snapshots = await fetchSnapshots(io, cluster)
      const statuses = await fetchBackupStatus(io, cluster)
      return renderBackups(backupRowsOf(snapshots, statuses), statuses, {
        output,
        now: io.now(),
        columns: io.columns,
      })
    },
  },
  'backup-status': {
    cluster: 'optional',
    render: async (io, { cluster, output }) => {
      const statuses = await fetchBackupStatus(io, cluster)
      return renderBackupStatus(statuses, { output, now: io.now(), columns: io.columns })
    },
  },
  volumes: {
    cluster: 'required',
    render: async (io, { cluster: name = '', output }) => {
      const params = { name }
      return renderVolumes(
        await io.client().call('volume.list', { params, query: { refresh: 'true' } }),
        output,
        io.now(),
      )
    },
  },
  workloads: {
    cluster: 'required',
    render: async (io, { cluster: name = '', output }) => {
      const workloads = await io.client().call('workload.list', { params: { name } })
      if (workloads.error === null) return renderWorkloads(workloads, output)
      throw new CliError(1, `the workloads of ${name} can't be listed: ${workloads.error}`, {
        remedy: `To see its known problems: drover status ${name}`,
      })
    },
  },
  members: {
    cluster: 'required',
    render: async (io, { cluster: name = '', output }) =>
      renderEtcdMembers(await io.client().call('cluster.members', { params: { name } }), output, io.now()),
  },
  ports: {
    cluster: 'required',
    flags: ['from', 'probe'],
    render: async (io, { cluster: name = '', from, output }) => {
      const query = from === undefined ? {} : { from }
      return renderPorts(await io.client().call('cluster.ports', { params: { name }, query }), output)
    },
  },
  topology: {
    cluster: 'required',
    render: async (io, { cluster, output }) => renderTopology(await fetchTopology(io, cluster), output),
  },
  jobs: itemList({
    noun: 'job',
    cluster: 'optional',
    fetch: (io) => io.client().call('firing.list'),
    listing: scheduledJobListing,
  }),
  certificates: itemList({
    noun: 'certificate',
    cluster: 'optional',
    fetch: async (io, { output }) => certificateRows(await io.client().call('certificate.list'), output),
    listing: certificateListing,
  }),
  channels: itemList({
    noun: 'channel',
    takesNames: true,
    hasUniqueNames: true,
    fetch: (io) => io.client().call('receiver.list'),
    listing: notificationChannelListing,
  }),
  coordinators: itemList({
    noun: 'coordinator',
    fetch: (io) => io.client().call('coordinator.list'),
    listing: coordinatorListing,
  }),
  tasks: itemList({
    noun: 'task',
    takesNames: true,
    hasUniqueNames: true,
    fetch: (io) => io.client().call('task.list'),
    listing: taskListing,
  }),
  audit: itemList({
    noun: 'entry',
    cluster: 'optional',
    flags: ['since'],
    fetch: (io, { since = '7d' }) => readAuditedRequests(io, parseDurationMinutes(since) * 60_000),
    listing: () => AUDIT_LISTING,
  }),
  versions: itemList({
    noun: 'version',
    cluster: 'optional',
    fetch: (io) => io.client().call('version.list'),
    listing: () => versionListing,
  }),
} as const satisfies Readonly<Record<string, ListDefinition>>
