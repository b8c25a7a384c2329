import { API_LEVEL } from '@drover/protocol'
import type { Db } from './db.ts'
import { readSetting, type Setting } from './settings.ts'

const KEY = 'api-level'

/** The installation's API level for requests that name none. Migration 0008 stores the first one. */
export const readDefaultApiLevel = async (db: Db): Promise<number> =>
  (await readSetting<number>(db, KEY)) ?? API_LEVEL

/** The setting to commit for another default. */
export const defaultApiLevel = (level: number): Setting => ({ key: KEY, value: level })
