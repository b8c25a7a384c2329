import type { Snapshot } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { wantsEncryption } from '../../core/planner/desired-state/secrets-encryption.ts'
import { PRE_ENCRYPTION_SNAPSHOT } from '../../core/planner/encryption/restore-encryption.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { parsePlanRow, readPlanIds, readPlanRow } from '../../store/plans.ts'

/**
 * True if a snapshot has encrypted Secrets, by the spec that was approved when it was taken. If that plan is
 * no longer stored, the current spec decides.
 */
export const wasEncryptedAt = async (
  { db }: Pick<Context, 'db'>,
  { name: cluster, uid, spec }: ClusterRow,
  snapshot: Pick<Snapshot, 'name' | 'at'>,
): Promise<boolean> => {
  if (snapshot.name.startsWith(PRE_ENCRYPTION_SNAPSHOT)) return false
  const [id = ''] = await readPlanIds(db, { cluster, uid, isApproved: true, before: snapshot.at, limit: 1 })
  const row = await readPlanRow(db, id)
  return wantsEncryption(row === null ? spec : parsePlanRow(row).spec)
}
