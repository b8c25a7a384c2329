import { readIsDeleted } from '../../../backups/snapshots/deleted-backups.ts'
import { readRecipients } from '../../../store/backups/recovery-keys.ts'
import { backupStatusView } from '../../../health/backup-status/backup-status.ts'
import type { Handlers } from '../../types.ts'

export const backupStatusHandlers: Handlers<'backup-status'> = {
  'backup-status.list': async ({ db, state, now }, { query, principal }) =>
    backupStatusView(state, {
      recipients: await readRecipients(db),
      isDeleted: await readIsDeleted({ db, state }),
      now: now(),
      only: query.only === 'coordinator' ? null : query.cluster,
      scope: principal.cluster,
    }),
}
