import type { Plan } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import type { Changes } from '../../store/changes.ts'
import { inheritedOperatorLabels } from '../../store/operator-inputs.ts'

type Succession = Required<Pick<Changes, 'hosts' | 'settings'>>

/** If a plan puts a template's cluster on a new box, that box gets the labels of the old one. */
export const boxSuccessionOf = async (
  { db, state }: Pick<Context, 'db' | 'state'>,
  { cluster, resolved }: Plan,
): Promise<Succession> => {
  const before = state.clusters.get(cluster)?.resolved
  const dead = before?.template && state.hosts.get(before.seed)
  const successor = state.hosts.get(resolved.seed)
  if (dead === undefined || successor === undefined || Object.hasOwn(resolved.roles, dead.id))
    return { hosts: [], settings: [] }
  return {
    hosts: [{ ...successor, labels: { ...successor.labels, ...dead.labels }, admittedBy: undefined }],
    settings: await inheritedOperatorLabels(db, successor.id, { from: [successor.id, dead.id] }),
  }
}
