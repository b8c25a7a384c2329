import { readBackupTargets } from '../../../store/backups/backup-targets.ts'
import {
  addTarget,
  removeTarget,
  targetResponseOf,
  testStoredTarget,
  updateTarget,
} from '../../../backups/targets/manage-targets.ts'
import type { Handlers } from '../../types.ts'

export const backupTargetHandlers: Handlers<'target'> = {
  'target.list': async (context) =>
    (await readBackupTargets(context.db)).map((target) => targetResponseOf(context, target)),
  'target.add': (context, { body }) => addTarget(context, body),
  'target.update': (context, { params, body }) => updateTarget(context, params.name, body),
  'target.test': (context, { params }) => testStoredTarget(context, params.name),
  'target.remove': (context, { params }) => removeTarget(context, params.name),
}
