import { DroverError } from '@drover/protocol'
import { readEtcdCluster, usesEtcd } from '../../clusters/etcd/read-cluster.ts'
import { refusalOf, startDefrag } from '../../clusters/etcd/run-defrag.ts'
import { defragView, readEtcdStatus, refreshEtcdReports } from '../../clusters/etcd/status.ts'
import { defragOf } from '../../clusters/etcd/defrag-state.ts'
import type { Handlers } from '../types.ts'
import { requireCluster } from './helpers/lookups.ts'

/** Handlers that report etcd's space, and start and report its defragmentation. */
export const etcdHandlers: Handlers<'etcd'> = {
  'etcd.read': (context, { params }) => readEtcdStatus(context, requireCluster(context, params.name)),

  'etcd.defrag': async (context, { params: { name }, principal }) => {
    const { state, now } = context
    await refreshEtcdReports(context, requireCluster(context, name))
    return context.withLock(async () => {
      const cluster = requireCluster(context, name)
      if (!usesEtcd(state, cluster))
        throw new DroverError('etcd.not-used', `${name} stores its data in SQLite, not in etcd`)
      const last = defragOf(state, cluster)
      if (last?.state === 'running') return defragView(context, cluster, last)
      const refusal = refusalOf(state, readEtcdCluster(state, cluster, now()))
      if (refusal !== null) throw new DroverError('etcd.refused', `${refusal.message}: ${refusal.remedy}`)
      const started = await startDefrag(context, cluster, { trigger: 'request', requestedBy: principal.name })
      return defragView(context, cluster, started)
    })
  },

  'etcd.read-defrag': async (context, { params: { name } }) => {
    const cluster = requireCluster(context, name)
    const defrag = defragOf(context.state, cluster)
    if (defrag !== undefined) return defragView(context, cluster, defrag)
    throw new DroverError('resource.unknown', `etcd of ${name} hasn't been defragmented yet`)
  },
}
