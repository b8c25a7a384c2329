import type { Condition, HostId } from '@drover/protocol'
import type { Db } from '../../store/db.ts'
import { readSetting, type Setting } from '../../store/settings.ts'

/** An operator's choice not to be alerted about a condition. Without a host, it covers all members. */
export type Mute = NonNullable<Condition['muted']> & {
  readonly type: Condition['type']
  readonly host: HostId | null
}

/** The mutes of each cluster, by its UID, so that a new cluster of the same name starts with none. */
type MutesByCluster = ReadonlyMap<string, readonly Mute[]>

const KEY = 'mutes'

export const readMutes = async (db: Db): Promise<MutesByCluster> =>
  new Map(Object.entries((await readSetting<Record<string, readonly Mute[]>>(db, KEY)) ?? {}))

/** Builds the one setting that holds all mutes. */
export const mutesSetting = (mutes: MutesByCluster): Setting => ({
  key: KEY,
  value: Object.fromEntries(mutes),
})

export const isMuteInForce = ({ until }: Mute, wallTime: number): boolean =>
  until === null || until > wallTime
