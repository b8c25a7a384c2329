import type { Db } from '../db.ts'
import type { SettingValue } from '../setting-table.ts'
import { writeSetting } from '../settings.ts'

export type GracePeriods = SettingValue<'grace-periods'>

/** The new grace periods of the cluster with this UID. */
export type GraceChange = { readonly uid: string; readonly periods: GracePeriods }

export const writeGracePeriods = (db: Db, { uid, periods }: GraceChange): Promise<void> =>
  writeSetting(db, { key: `grace-periods/${uid}`, value: periods })
