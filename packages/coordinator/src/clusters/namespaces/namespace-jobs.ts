// Reading a snapshot takes longer than a request may, so a namespace's restore is planned in the background.
import { DroverError, errorMessageOf } from '@drover/protocol'
import type { NamespaceProgress, NamespaceRestore } from '@drover/protocol/volumes'
import type { Context } from '../../fleet/context.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { newId } from '../../system/ids.ts'
import { assertNoActiveRun } from '../requests/plan-request.ts'
import { planNamespaceRestore } from './plan-namespace.ts'
import { requireReaders, requireSnapshots } from './read-namespace.ts'

type Wanted = NamespaceRestore & { readonly namespace: string; readonly by: string }
type Job = Wanted & { readonly id: string; readonly stop: AbortController; progress: NamespaceProgress }

/** Each cluster's last job, by UID. It isn't stored. */
const jobsOf = defineFeatureState(() => new Map<string, Job>())

/** Their objects describe the hosts and their disks, and belong to k3s or Longhorn. */
const SYSTEM_NAMESPACES = ['kube-system', 'kube-public', 'kube-node-lease', 'longhorn-system']

/** It ends the cluster's previous job, which may be searching every backup for a mistyped name. */
export const startNamespaceJob = (
  context: Context,
  cluster: ClusterRow,
  wanted: Wanted,
): NamespaceProgress => {
  const { namespace, snapshot } = wanted
  if (SYSTEM_NAMESPACES.includes(namespace))
    throw new DroverError(
      'request.invalid',
      `${namespace} can only be restored with the whole cluster: drover restore ${cluster.name} --latest`,
    )
  assertNoActiveRun(context, cluster)
  requireReaders(context, cluster)
  requireSnapshots(context, cluster, snapshot)
  const progress = { state: 'reading', message: `Looking for ${namespace}`, plan: null } as const
  const id = newId('req')
  const job: Job = { ...wanted, id, stop: new AbortController(), progress }
  jobsOf(context.state).get(cluster.uid)?.stop.abort()
  jobsOf(context.state).set(cluster.uid, job)
  const report = (message: string): void => void (job.progress = { ...job.progress, message })
  const { signal } = job.stop
  void planNamespaceRestore({ ...wanted, context, cluster, id, signal, report }).then(
    ({ row }) => (job.progress = { state: 'planned', message: '', plan: row.id }),
    (error: unknown) => (job.progress = { state: 'failed', message: errorMessageOf(error), plan: null }),
  )
  return { id, ...job.progress }
}

/** With an ID, it answers only for that job, so that nobody approves the plan of another person's. */
export const namespaceProgressOf = (
  { state }: Context,
  cluster: ClusterRow,
  { namespace, id }: { readonly namespace: string; readonly id: string | undefined },
): NamespaceProgress => {
  const job = jobsOf(state).get(cluster.uid)
  if (job?.namespace === namespace && job.id === (id ?? job.id)) return { id: job.id, ...job.progress }
  if (job !== undefined && id !== undefined)
    throw new DroverError(
      'resource.conflict',
      `${job.by} has since begun to plan a restore of ${job.namespace}, which has ended this one; nothing was changed. Run the command again once that is over`,
    )
  throw new DroverError(
    'resource.unknown',
    `no restore of ${namespace} is being planned. Another one may have begun, or the coordinator has restarted: run the command again`,
  )
}
