import { createHash } from 'node:crypto'
import { DroverError, type StepParams } from '@drover/protocol'
import { BEFORE_SUBJECT_NAME, denyUsers } from '../../core/snapshots/deny-users.ts'
import type { HostReader } from '../../host/host.ts'
import type { AbsolutePath } from '../../host/path.ts'

/** The file is edited in memory. */
const MAX_BYTES = 2 ** 30
const HASH_BYTES = 32

/** Returns a snapshot's bytes without the rights of revoked kubeconfigs, or null if it is restored as it is. */
export const readWithoutRevokedUsers = async (
  host: HostReader,
  {
    revokedUsers,
    datastore,
    sha256,
  }: Pick<StepParams<'k3s.restore'>, 'revokedUsers' | 'datastore' | 'sha256'>,
  path: AbsolutePath,
): Promise<Uint8Array | null> => {
  if (revokedUsers === undefined || ((await host.files.stat(path))?.bytes ?? 0) > MAX_BYTES) return null
  const bytes = (await host.files.read(path, MAX_BYTES)) ?? new Uint8Array()
  const file = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  if (createHash('sha256').update(file).digest('hex') !== sha256)
    throw new DroverError('snapshot.damaged', `${path} isn't the file that was taken`)
  if (denyUsers(file, revokedUsers, (from) => file.indexOf(BEFORE_SUBJECT_NAME, from)) === 0) return null
  // An etcd snapshot ends with the SHA-256 of its pages, which etcd checks.
  if (datastore === 'etcd' && file.length % 512 === HASH_BYTES)
    file.set(createHash('sha256').update(file.subarray(0, -HASH_BYTES)).digest(), file.length - HASH_BYTES)
  return file
}
