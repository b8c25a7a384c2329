import type { EtcdMaintenance, LoopbackResponse } from '@drover/agent'
import { updateHostState } from './host-state.ts'
import type { SimEtcdSpace } from './host-state.ts'

/** Gives a fake host's etcd member these sizes and alarms. */
export const setSimEtcdSpace = (root: string, space: Partial<SimEtcdSpace>): void =>
  updateHostState(root, ({ etcd }) => {
    if (etcd !== null) etcd.space = { size: 900, used: 800, history: 0, quota: 2048, alarms: [], ...space }
  })

const NO_SPACE = { status: 429, body: '{"code":8,"message":"etcdserver: mvcc: database space exceeded"}' }

/** Carries out a maintenance request. Only a defragmentation shrinks the database. */
export const maintainSimEtcd = (root: string, request: EtcdMaintenance): LoopbackResponse | null =>
  updateHostState(root, ({ etcd }) => {
    const space = etcd?.space
    if (space === undefined) return null
    if (request.action === 'record-compaction' && space.alarms.length > 0) return NO_SPACE
    if (request.action === 'compact') Object.assign(space, { used: space.used - space.history, history: 0 })
    if (request.action === 'defragment') space.size = space.used
    if (request.action === 'disarm') space.alarms = space.alarms.filter((id) => id !== request.member)
    return { status: 200, body: '{}' }
  })
