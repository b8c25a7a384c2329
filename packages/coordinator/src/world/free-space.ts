import type { HostId, Time } from '@drover/protocol'
import type { Db } from '../store/db.ts'
import { readSetting, type Setting } from '../store/settings.ts'

/** A sample's time in milliseconds, and the free space on k3s's data disk in MB. */
export type FreeSpace = readonly [at: Time, freeMb: number]

type Known = ReadonlyMap<HostId, readonly FreeSpace[]>

const KEY = 'free-space'

/** Reads the stored free-space samples of all hosts. */
export const readFreeSpace = async (db: Db): Promise<Known> =>
  new Map(
    Object.entries((await readSetting<Record<string, readonly FreeSpace[]>>(db, KEY)) ?? {}) as [
      HostId,
      readonly FreeSpace[],
    ][],
  )

/**
 * Builds the one setting that holds all hosts' samples, which is fine because they change only once a day.
 */
export const settingOf = (known: Known): Setting => ({ key: KEY, value: Object.fromEntries(known) })
