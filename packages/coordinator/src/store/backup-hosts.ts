import * as z from 'zod'
import { type HostId, HostIdSchema } from '@drover/protocol'
import type { Db } from './db.ts'
import { readSetting, type Setting } from './settings.ts'

const HostIdsSchema = z.array(HostIdSchema).readonly()

const SettingsSchema = z.object({
  only: HostIdsSchema.default([]),
  exclude: HostIdsSchema.default([]),
  budgetBytes: z.number().nullable().default(null),
})

/** What an admin has set for the hosts that store copies of backups. */
export type BackupHostSettings = z.infer<typeof SettingsSchema>

export const readBackupHostSettings = async (db: Db): Promise<BackupHostSettings> =>
  SettingsSchema.parse((await readSetting(db, 'backup-hosts')) ?? {})

export const backupHostSettingsRow = (value: BackupHostSettings): Setting => ({ key: 'backup-hosts', value })

/** The hosts that were chosen for each series. They are stored so that a restart moves no copies. */
export type StoredHolders = Readonly<Record<string, readonly HostId[]>>

export const readBackupHolders = async (db: Db): Promise<StoredHolders> =>
  z.record(z.string(), HostIdsSchema).parse((await readSetting(db, 'backup-holders')) ?? {})

export const backupHoldersRow = (value: StoredHolders): Setting => ({ key: 'backup-holders', value })
