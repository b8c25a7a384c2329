import { API_LEVEL } from '@drover/protocol'
import type { Db } from './db.ts'
import { readSetting, type Setting } from './settings.ts'

const KEY = 'api-level'

/** Reads the API level for requests that don't specify one. Migration 0008 stores the initial value. */
export const readDefaultApiLevel = async (db: Db): Promise<number> =>
  (await readSetting<number>(db, KEY)) ?? API_LEVEL

/** Builds the setting that changes the default API level. */
export const defaultApiLevelSetting = (level: number): Setting => ({ key: KEY, value: level })
