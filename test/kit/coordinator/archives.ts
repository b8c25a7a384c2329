import { createHash, randomBytes } from 'node:crypto'
import type { Snapshot } from '@drover/protocol'
import { generateSigningPair, signingKeyFromSeed } from '@drover/protocol/node'
import { writeArchive } from '../../../packages/coordinator/src/backups/archives/archive-files.ts'
import type { ManifestKeys } from '../../../packages/coordinator/src/backups/archives/signed-manifest.ts'
import type { LocalArchive } from '../../../packages/coordinator/src/backups/archives/local-archives.ts'
import { smallArchiveFile } from '../../../packages/coordinator/src/backups/archives/tar-stream.ts'

export const newManifestKeys = (): ManifestKeys => ({
  signing: signingKeyFromSeed(generateSigningPair().secret),
  succession: [],
  kek: new Uint8Array(randomBytes(32)),
})

type Options = Partial<{
  cluster: string | null
  uid: string
  name: string
  at: number
  data: Uint8Array
  epoch: number
  recipients: readonly string[]
}>

/** Writes a real backup of a SQLite cluster with random data, or of the coordinator if `cluster` is null. */
export const writeTestArchive = (
  folder: string,
  keys: ManifestKeys,
  options: Options = {},
): Promise<LocalArchive> => {
  const {
    cluster = 'home',
    at = 1_767_225_600_000,
    data = randomBytes(1000),
    epoch = 1,
    recipients = [],
  } = options
  const files = [smallArchiveFile('token', 'secret\n'), smallArchiveFile('state.db', data)]
  const about = { epoch, recipients, drover: '0.5.0', createdAt: at, files }
  return writeArchive(
    folder,
    { ...about, cluster: cluster === null ? null : clusterOf({ ...options, cluster, at, data }) },
    keys,
  )
}

const clusterOf = ({
  cluster,
  at,
  data,
  uid,
  name,
}: Options & { cluster: string; at: number; data: Uint8Array }) => ({
  uid: uid ?? `${cluster}.1`,
  snapshot: {
    name: name ?? `snapshot-${String(at)}`,
    cluster,
    incarnation: 1,
    datastore: 'sqlite',
    at,
    bytes: data.length,
    sha256: createHash('sha256').update(data).digest('hex'),
    grade: 'consistent',
    objects: 250,
    version: 'v1.36.2+k3s1',
    token: 'aaaaaaaaaaaa',
  } as Snapshot,
})
