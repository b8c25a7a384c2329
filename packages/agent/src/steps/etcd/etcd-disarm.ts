import { DroverError } from '@drover/protocol'
import { hasRoomToDisarm } from '@drover/protocol/etcd'
import type { EtcdStatus } from '../../core/etcd/responses.ts'
import type { HostWriter } from '../../host/host.ts'
import { sizesOf, tryMaintenance, whenEtcdResponds } from './maintenance.ts'
import type { StepModule } from '../shared/step.ts'
import { checkExpectedClaim } from '../preconditions/claim.ts'

/** The write proves that etcd has room: a member that is still over its quota raises the alarm again. */
const disarm = async (host: HostWriter, status: EtcdStatus, revision: number): Promise<true | null> => {
  const sizes = await sizesOf(host, status)
  if (!hasRoomToDisarm(sizes))
    throw new DroverError(
      'etcd.maintenance',
      `its database has grown again, to ${String(sizes.sizeMb)} MB of ${String(sizes.quotaMb)} MB`,
    )
  for (const member of status.space.full)
    if (!(await tryMaintenance(host, { action: 'disarm', member }))) return null
  return (await tryMaintenance(host, { action: 'record-compaction', revision })) || null
}

/** Clears the NOSPACE alarms of all members. The coordinator has checked that each of them has room. */
export const etcdDisarmStep: StepModule<'etcd.disarm'> = {
  check: async (host, { params }) =>
    (await checkExpectedClaim(host, params)) ?? { is: 'needed', message: 'etcd may be refusing writes' },
  apply: (host, context) =>
    whenEtcdResponds(host, context, async (status) =>
      status.leader === null ? null : disarm(host, status, context.params.revision),
    ),
  verify: (host, context) =>
    whenEtcdResponds(host, context, async ({ leader, space }) => {
      if (space.full.length > 0) throw new DroverError('etcd.maintenance', 'the NOSPACE alarm is back')
      return leader === null ? null : {}
    }),
  undo: 'irreversible',
}
