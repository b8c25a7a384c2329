import { createMessage, type PlannerInput, type Rule } from '@drover/protocol'
import { decideForMember } from '../actions/rule-results.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { isLeaving, type Member, membersOf } from '../cluster-state/members.ts'
import { nextRoleOf } from '../cluster-state/role-changes.ts'
import { isRestoring } from '../requests.ts'
import { snapshotCapableServers, takeSnapshotAction } from './snapshot-actions.ts'
import { firstFreeName } from '../cluster-state/names.ts'

const stays = (input: PlannerInput, { id }: Member): boolean =>
  !isLeaving(input, id) && nextRoleOf(input.resolved, id) === undefined

const hasSnapshotOf = (input: PlannerInput, { own }: Member, datastore: 'sqlite' | 'etcd'): boolean =>
  Object.values(own.snapshots).some(
    ({ cluster, foreign, sqlite }) =>
      cluster === input.spec.cluster && foreign !== true && (sqlite ? 'sqlite' : 'etcd') === datastore,
  )

const unusedName = (input: PlannerInput): string => {
  const name = `after-etcd-${String(input.resolved.incarnation)}`
  const taken = new Set(membersOf(input, 'server').flatMap(({ own }) => Object.keys(own.snapshots)))
  return firstFreeName(name, (one) => taken.has(one))
}

/**
 * Takes the first snapshot on etcd, because those from SQLite can't be restored any more. It comes before the
 * joins, which are when a cluster is most likely to need one.
 */
export const snapshotAfterMigration: Rule = {
  independent: false,
  decide: (input) => {
    const servers = membersOf(input, 'server')
    const isNeeded =
      isOnEtcd(input) &&
      servers.some((server) => hasSnapshotOf(input, server, 'sqlite')) &&
      !servers.some((server) => stays(input, server) && hasSnapshotOf(input, server, 'etcd')) &&
      !isRestoring(input)
    const source = isNeeded
      ? snapshotCapableServers(input).find((server) => stays(input, server) && isReachable(input, server))
      : undefined
    if (source === undefined) return { kind: 'done' }
    const snapshot = { name: unusedName(input), why: createMessage('why.snapshot.on-etcd') }
    return decideForMember(input, source, {
      ...takeSnapshotAction(input, source, snapshot),
      authority: { kind: 'follow-up', after: [{ kind: 'k3s.to-etcd' }] },
    })
  },
}
