import { proxySettingsFromEnv } from '@drover/protocol'
import {
  type BackupTarget,
  type S3Credentials,
  type TargetKind,
  targetKindOf,
} from '@drover/protocol/backups'
import type { Context } from '../../fleet/context.ts'
import { isRehearsal } from '../../fleet/state/recovery.ts'
import { readTargetCredentials } from '../../store/backups/backup-targets.ts'
import { type TargetDriver, type TargetStore, unusable } from './target-store.ts'
import { S3_DRIVER } from './s3/s3-store.ts'
import { FOLDER_DRIVER } from './folder-store.ts'

const DRIVERS: Readonly<Record<TargetKind, TargetDriver>> = { s3: S3_DRIVER, folder: FOLDER_DRIVER }

export const driverOf = ({ url }: Pick<BackupTarget, 'url'>): TargetDriver => DRIVERS[targetKindOf(url)]

const refuseChange = (): Promise<never> => Promise.reject(unusable("a rehearsal doesn't change a target"))

/** Opens a target with the coordinator's proxies and with credentials, by default the stored ones. */
export const openTarget = async (
  { db, keys, state, proxies = proxySettingsFromEnv({}) }: Pick<Context, 'db' | 'keys' | 'state' | 'proxies'>,
  target: BackupTarget,
  credentials?: S3Credentials,
): Promise<TargetStore> => {
  const store = await driverOf(target).open(target, {
    proxies,
    readCredentials: async () => credentials ?? readTargetCredentials(db, target.name, keys.kek),
  })
  const { objectLock: _objectLock, ...readOnly } = store
  return isRehearsal(state)
    ? { ...readOnly, write: refuseChange, remove: refuseChange, discardPartial: refuseChange }
    : store
}
