import { type StepResult, STEPS } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import { sizesOf, tryCompaction, tryMaintenance, whenEtcdResponds } from './maintenance.ts'
import type { StepModule } from '../shared/step.ts'
import { checkExpectedClaim } from '../preconditions/claim.ts'

const compactTo = async (
  host: HostWriter,
  revision: number,
  full: boolean,
): Promise<StepResult<'etcd.compact'> | null> => {
  const isCompacted =
    // A full etcd can't record the compaction until `etcd.disarm`, and may stay up for less than a second, so
    // the request is skipped.
    (full || (await tryMaintenance(host, { action: 'record-compaction', revision }, /space exceeded/))) &&
    // Compact twice, because etcd counts freed pages only at its next commit. A full etcd accepts no writes
    // that would cause a commit.
    (await tryCompaction(host, Math.max(1, revision - 1))) &&
    (await tryCompaction(host, revision))
  const status = isCompacted ? await host.etcd.status() : null
  return status === null ? null : { revision, usedMb: (await sizesOf(host, status)).usedMb }
}

/** Compacts the history of all members to the current revision, and reports how much data is left. */
export const etcdCompactStep: StepModule<'etcd.compact'> = {
  check: async (host, { params }) =>
    (await checkExpectedClaim(host, params)) ?? { is: 'needed', message: 'there may be history to discard' },
  apply: (host, context) =>
    whenEtcdResponds(host, context, async ({ leader, revision }) =>
      leader === null ? null : compactTo(host, revision, context.params.full),
    ),
  verify: async (_host, _context, receipt) => STEPS['etcd.compact'].result.parse(receipt),
  undo: 'irreversible',
}
