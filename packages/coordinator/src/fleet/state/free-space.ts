import type { HostId, Time } from '@drover/protocol'
import type { Db } from '../../store/db.ts'
import { readSetting, type Setting } from '../../store/settings.ts'

/** A sample's time in milliseconds, and the free space on k3s's data disk in MB. */
export type FreeSpaceSample = readonly [at: Time, freeMb: number]

type SamplesByHost = ReadonlyMap<HostId, readonly FreeSpaceSample[]>

const KEY = 'free-space'

/** Reads the stored free-space samples of all hosts. */
export const readFreeSpaceSamples = async (db: Db): Promise<SamplesByHost> =>
  new Map(
    Object.entries((await readSetting<Record<string, readonly FreeSpaceSample[]>>(db, KEY)) ?? {}) as [
      HostId,
      readonly FreeSpaceSample[],
    ][],
  )

/** Builds the one setting that holds all hosts' samples, which is fine because they change only once a day. */
export const freeSpaceSetting = (samples: SamplesByHost): Setting => ({
  key: KEY,
  value: Object.fromEntries(samples),
})
