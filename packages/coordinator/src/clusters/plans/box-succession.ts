import type { Plan } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import type { Changes } from '../../store/changes.ts'
import type { Db } from '../../store/db.ts'
import type { HostRow } from '../../store/hosts.ts'
import { inheritedOperatorLabels } from '../../store/operator-inputs.ts'

type Succession = Required<Pick<Changes, 'hosts' | 'settings'>>

export const inheritLabels = async (db: Db, successor: HostRow, dead: HostRow): Promise<Succession> => ({
  hosts: [{ ...successor, labels: { ...successor.labels, ...dead.labels }, admittedBy: undefined }],
  settings: await inheritedOperatorLabels(db, successor.id, { from: [successor.id, dead.id] }),
})

/** If a plan puts a template's cluster on a new box, that box gets the labels of the old one. */
export const boxSuccessionOf = async (
  { db, state }: Pick<Context, 'db' | 'state'>,
  { cluster, resolved }: Plan,
): Promise<Succession> => {
  const before = state.clusters.get(cluster)?.resolved
  const dead = before?.template && state.hosts.get(before.seed)
  const successor = state.hosts.get(resolved.seed)
  return dead === undefined || successor === undefined || Object.hasOwn(resolved.roles, dead.id)
    ? { hosts: [], settings: [] }
    : inheritLabels(db, successor, dead)
}
