// Decides which hosts have room for the volumes that have lost theirs.
import type { HostId } from '@drover/protocol'

export type LostVolume = {
  /** `NAMESPACE/CLAIM` */
  readonly name: string
  readonly bytes: number
  /** The folder in which its own is created. */
  readonly storage: string
  /** Any name for the host that had it. */
  readonly origin: string
  /** The host that it should get, if it fits there. */
  readonly preferred?: HostId | undefined
}

/** The bytes that each host can still take, by `roomKeyOf`. A missing entry isn't known, and doesn't refuse. */
export type Room = ReadonlyMap<string, number>

export const roomKeyOf = (host: HostId, storage: string): string => `${host} ${storage}`

export const totalBytesOf = (volumes: readonly Pick<LostVolume, 'bytes'>[]): number =>
  volumes.reduce((sum, { bytes }) => sum + bytes, 0)

export const withRoomTaken = (
  room: Room,
  host: HostId,
  volumes: readonly Pick<LostVolume, 'bytes' | 'storage'>[],
): Room => {
  const left = new Map(room)
  for (const { storage, bytes } of volumes) {
    const key = roomKeyOf(host, storage)
    const before = left.get(key)
    if (before !== undefined) left.set(key, before - bytes)
  }
  return left
}

/** Returns the hosts on which all of these volumes fit, the preferred one first. */
export const hostsWithRoom = (
  volumes: readonly LostVolume[],
  hosts: readonly HostId[],
  room: Room,
): readonly HostId[] => {
  const fits = (host: HostId): boolean =>
    [...Map.groupBy(volumes, ({ storage }) => storage)].every(
      ([storage, own]) => totalBytesOf(own) <= Math.max(0, room.get(roomKeyOf(host, storage)) ?? Infinity),
    )
  const isPreferred = (host: HostId): boolean => volumes.some(({ preferred }) => preferred === host)
  return hosts.filter(fits).toSorted((a, b) => Number(isPreferred(b)) - Number(isPreferred(a)))
}

/** Without the API the pods are unknown. Only claims of one namespace and one host can have shared a pod. */
export const guessGroups = (volumes: readonly LostVolume[]): readonly (readonly LostVolume[])[] => [
  ...Map.groupBy(volumes, ({ name, origin }) => `${origin} ${name.slice(0, name.indexOf('/'))}`).values(),
]
