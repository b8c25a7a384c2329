import { compareRaftPositions, k3sUnitOf, type RaftPosition } from '@drover/protocol'
import { MIB } from '../../core/disk-space.ts'
import { parseWalSegment } from '../../core/etcd/wal.ts'
import type { HostReader } from '../host.ts'
import { type AbsolutePath, joinPath } from '../path.ts'
import { isUnitStopped } from '../units.ts'
import { HOST_PATHS, readClaim } from './k3s-markers.ts'

/** etcd begins a new segment after the write that passes 64 MB. */
const MAX_SEGMENT_BYTES = 256 * MIB

/** Lists the segments in a log's folder, oldest first. */
export const listWalSegments = async (host: HostReader, folder: AbsolutePath): Promise<readonly string[]> =>
  ((await host.files.list(folder)) ?? []).filter((name) => name.endsWith('.wal'))

export const readWalSegment = async (host: HostReader, path: AbsolutePath): Promise<Uint8Array> =>
  (await host.files.read(path, MAX_SEGMENT_BYTES)) ?? new Uint8Array()

/** Returns where the etcd log in a folder ends, or null if there is none. */
export const readLogPosition = async (
  host: HostReader,
  folder: AbsolutePath,
): Promise<RaftPosition | null> => {
  const positions: RaftPosition[] = []
  for (const name of (await listWalSegments(host, folder)).toReversed()) {
    const { position, hasEntry } = parseWalSegment(await readWalSegment(host, joinPath(folder, name)))
    if (position !== null) positions.push(position)
    if (hasEntry) break
  }
  return positions.toSorted(compareRaftPositions).at(-1) ?? null
}

/**
 * If `etcd.stop` has stopped this host's member for a restore and k3s is still stopped, returns the cluster's
 * new incarnation (its restore counter).
 */
export const readEtcdStopped = async (host: HostReader): Promise<number | undefined> => {
  const incarnation = Number(await host.files.text(HOST_PATHS.etcdStopped))
  if (!(incarnation > 1) || incarnation <= ((await readClaim(host))?.incarnation ?? incarnation))
    return undefined
  const unit = await host.units.state(k3sUnitOf('server'))
  return isUnitStopped(unit) && !unit.enabled ? incarnation : undefined
}
