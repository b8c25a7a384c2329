import { readIsDeleted } from '../../../backups/snapshots/deleted-backups.ts'
import { readRecipients } from '../../../store/backups/recovery-keys.ts'
import { backupStatusView } from '../../../health/backup-status/backup-status.ts'
import { LOSS_CLAIMS_MAX_AGE_MS, readClaims } from '../../../backups/volumes/read-claims.ts'
import type { Context } from '../../../fleet/context.ts'
import { withTimeLimit } from '../../../system/time-limit.ts'
import type { Handlers } from '../../types.ts'

const MAX_WAIT_MS = 10_000
/** A list of more clusters uses the claims that were last read in the background. */
const MAX_REFRESHED = 20

const refreshClaims = async (context: Context, only: string | null | undefined): Promise<void> => {
  const clusters = [...context.state.clusters.values()].filter(
    ({ name }) => only === undefined || name === only,
  )
  if (clusters.length > MAX_REFRESHED) return
  const since = context.now() - LOSS_CLAIMS_MAX_AGE_MS
  await withTimeLimit<unknown>(
    Promise.all(clusters.map((cluster) => readClaims(context, cluster, since))),
    MAX_WAIT_MS,
    () => null,
  )
}

export const backupStatusHandlers: Handlers<'backup-status'> = {
  'backup-status.list': async (context, { query, principal }) => {
    const { db, state, now } = context
    const only = query.only === 'coordinator' ? null : query.cluster
    await refreshClaims(context, only === undefined ? (principal.cluster ?? undefined) : only)
    return backupStatusView(state, {
      recipients: await readRecipients(db),
      isDeleted: await readIsDeleted({ db, state }),
      now: now(),
      only,
      scope: principal.cluster,
    })
  },
}
