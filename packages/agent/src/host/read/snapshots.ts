import {
  type Datastore,
  MAX_REPORTED_SNAPSHOTS,
  type Snapshot,
  type SnapshotFact,
  SnapshotNameSchema,
} from '@drover/protocol'
import { newestFirst, parseSnapshotMeta } from '../../core/snapshots/meta.ts'
import type { HostReader } from '../host.ts'
import { HOST_PATHS, readCredentialsMarker } from './k3s-markers.ts'
import { type AbsolutePath, joinPath } from '../path.ts'
import { tokenHash } from './tokens.ts'
import { readFileHashes } from './changed-files.ts'

export const snapshotFolder = (name: string): AbsolutePath =>
  joinPath(HOST_PATHS.snapshots, SnapshotNameSchema.parse(name))

const FILES: Readonly<Record<Datastore, string>> = { sqlite: 'state.db', etcd: 'etcd.db' }

export const snapshotFile = ({ name, datastore }: Pick<Snapshot, 'name' | 'datastore'>): AbsolutePath =>
  joinPath(snapshotFolder(name), FILES[datastore])

/** Returns the size of the data files in a snapshot's folder, whether complete or not. */
export const snapshotBytes = async (host: HostReader, name: string): Promise<number> => {
  const stats = await Promise.all(
    Object.values(FILES).map((file) => host.files.stat(joinPath(snapshotFolder(name), file))),
  )
  return stats.reduce((sum, stat) => sum + (stat?.bytes ?? 0), 0)
}

/** Returns the path of a snapshot's meta.json, which is written last. */
export const snapshotMetaFile = (name: string): AbsolutePath => joinPath(snapshotFolder(name), 'meta.json')

/** An empty file that marks a snapshot whose data was found to have the wrong checksum. */
export const snapshotDamageMarker = (name: string): AbsolutePath => joinPath(snapshotFolder(name), 'damaged')

/** Lists the names of all snapshot folders, including incomplete ones. */
export const snapshotNames = async (host: HostReader): Promise<readonly string[]> =>
  ((await host.files.list(HOST_PATHS.snapshots)) ?? []).filter(
    (name) => SnapshotNameSchema.safeParse(name).success,
  )

/**
 * Returns the first 12 hex digits of the server token's SHA-256, ignoring its CA prefix. Empty if there is no
 * token.
 */
export const currentTokenFingerprint = async (host: HostReader): Promise<string> =>
  ((await tokenHash(host, HOST_PATHS.serverToken)) ?? '').slice(0, 12)

/**
 * Returns the fingerprints of the current and previous server tokens that can decrypt this cluster's
 * snapshots.
 */
const knownTokenFingerprints = async (host: HostReader): Promise<readonly string[]> => [
  await currentTokenFingerprint(host),
  // The token file may have been overwritten by hand.
  ...((await readFileHashes(host))[HOST_PATHS.serverToken] ?? []).map((hash) => hash.slice(0, 12)),
  ...(await readCredentialsMarker(host)).earlier,
]

/** Reads a snapshot's meta.json. Returns null if it is missing, corrupt or names another snapshot. */
export const readSnapshot = async (host: HostReader, name: string): Promise<Snapshot | null> => {
  const snapshot = parseSnapshotMeta((await host.files.text(snapshotMetaFile(name))) ?? '')
  return snapshot?.name === name ? snapshot : null
}

/**
 * Returns true if a snapshot's data file has the recorded size and isn't marked as damaged. The checksum
 * isn't verified, because that is too slow for every host report.
 */
const hasData = async (host: HostReader, snapshot: Snapshot): Promise<boolean> =>
  (await host.files.stat(snapshotFile(snapshot)))?.bytes === snapshot.bytes &&
  !(await host.files.has(snapshotDamageMarker(snapshot.name)))

/** Reads the whole data file and compares its checksum. */
export const isSnapshotIntact = async (host: HostReader, snapshot: Snapshot): Promise<boolean> =>
  (await host.files.sha256(snapshotFile(snapshot))) === snapshot.sha256

/** Like {@link readSnapshot}, but also returns null if the data file is missing or damaged. */
export const readCompleteSnapshot = async (host: HostReader, name: string): Promise<Snapshot | null> => {
  const snapshot = await readSnapshot(host, name)
  return snapshot !== null && (await hasData(host, snapshot)) ? snapshot : null
}

const readFacts = async (
  host: HostReader,
  read: (name: string) => Promise<Snapshot | null>,
): Promise<readonly SnapshotFact[]> => {
  const names = await snapshotNames(host)
  if (names.length === 0) return []
  const [tokens, ...all] = await Promise.all([knownTokenFingerprints(host), ...names.map(read)])
  // If a cluster member has lost its token file, all snapshots count as decryptable. The file is rewritten
  // before a restore, and the restore then checks the snapshot's token.
  const isTokenLost = tokens[0] === '' && (await host.files.has(HOST_PATHS.claim))
  return newestFirst(
    all.flatMap((snapshot) =>
      snapshot === null ? [] : [{ ...snapshot, opens: isTokenLost || tokens.includes(snapshot.token) }],
    ),
  )
}

/**
 * Lists all snapshots on this host for pruning, newest first. A snapshot with missing or damaged data is
 * graded as degraded, so that it expires but doesn't count toward the number to keep.
 */
export const readAllSnapshots = (host: HostReader): Promise<readonly SnapshotFact[]> =>
  readFacts(host, async (name) => {
    const snapshot = await readSnapshot(host, name)
    return snapshot === null || (await hasData(host, snapshot))
      ? snapshot
      : { ...snapshot, grade: 'degraded' }
  })

/** Lists the newest complete snapshots on this host, up to the limit of a host report. */
export const readSnapshots = async (host: HostReader): Promise<SnapshotFact[]> =>
  (await readFacts(host, (name) => readCompleteSnapshot(host, name))).slice(0, MAX_REPORTED_SNAPSHOTS)
