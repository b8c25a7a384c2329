import { createMessage, DAY_MS, type HostId, isVotingByOwnReport, type Time } from '@drover/protocol'
import { AUTO_SNAPSHOT_RETENTION } from '@drover/protocol/etcd'
import { makeAction } from '../../core/planner/actions/action.ts'
import type { Context } from '../../fleet/context.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { defineFeatureState, deleteKey } from '../../fleet/state/feature-state.ts'
import { provedSnapshotsOf } from '../../fleet/state/proved-backups.ts'
import { isHostOnline, serverIdsIn } from '../../fleet/state/queries.ts'
import type { Task } from '../../fleet/task.ts'
import { submitUnlessOpen } from '../../hosts/orders/submit-order.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'

const NAME = 'delete-old-datastores'

/** A host's policy may deny the step for good, so the same request is repeated only daily. */
const lastRequestsOf = defineFeatureState(
  () => new Map<HostId, { readonly at: Time; readonly paths: string }>(),
  {
    onHostRemoved: deleteKey,
  },
)

const oldDatastoresOn = ({ facts }: HostRow): readonly string[] => facts?.value.facts.oldDatastores ?? []

const isWorkingMember = ({ facts }: HostRow, incarnation: number): boolean => {
  const { k3s, etcd = null } = facts?.value.facts ?? {}
  return k3s?.incarnation === incarnation && etcd !== null && isVotingByOwnReport(etcd)
}

/** Returns the servers whose old datastores are replaced twice: by their etcd member, and by a proved backup. */
const dueServersOf = ({ state, now }: Context, { name, resolved }: ClusterRow): readonly HostRow[] => {
  const wasAsked = (host: HostRow): boolean => {
    const last = lastRequestsOf(state).get(host.id)
    return last?.paths === oldDatastoresOn(host).join() && now() - last.at < DAY_MS
  }
  const servers = serverIdsIn(resolved.roles)
    .flatMap((id) => state.hosts.get(id) ?? [])
    .filter((host) => oldDatastoresOn(host).length > 0 && !wasAsked(host))
    .filter((host) => isHostOnline(state, host) && isWorkingMember(host, resolved.incarnation))
  if (servers.length === 0 || !mayGoAhead(state, name, 'needs-no-goal')) return []
  const isBackedUp = provedSnapshotsOf(state, name).some(
    ({ datastore, incarnation }) => datastore === 'etcd' && incarnation === resolved.incarnation,
  )
  return isBackedUp ? servers : []
}

export const OLD_DATASTORES_TASK: Task = {
  name: NAME,
  summary:
    'Deletes the data that a migration to etcd or a new address left on a server, once there is a backup',
  everyMs: 10_000,
  heldAfterRestore: true,
  isDue: (context, cluster) => dueServersOf(context, cluster).length > 0,
  perCluster: (context, { name }) =>
    context.withLock(async () => {
      const cluster = context.state.clusters.get(name)
      if (cluster === undefined) return
      for (const host of dueServersOf(context, cluster)) {
        const oldDatastores = [...oldDatastoresOn(host)]
        const params = { cluster: cluster.spec.cluster, ...AUTO_SNAPSHOT_RETENTION, oldDatastores }
        const action = makeAction(['snapshot.tidy', host.id], params, createMessage('why.old-datastores'))
        await submitUnlessOpen(context, action, { cluster, by: NAME })
        lastRequestsOf(context.state).set(host.id, { at: context.now(), paths: oldDatastores.join() })
      }
    }),
}
