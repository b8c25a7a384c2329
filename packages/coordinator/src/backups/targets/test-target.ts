import { randomBytes, randomUUID } from 'node:crypto'
import { openTarget, type TargetAccess } from './open-target.ts'
import { checkObjectLock } from './s3/s3-store.ts'
import { storedWrongly } from './target-store.ts'
import { hasChecksum, uploadOfBytes } from './upload.ts'

const PREFIX = 'drover-test-'
const HOUR_MS = 3_600_000
const MAX_LEFTOVERS = 3

/**
 * Writes, lists, reads and deletes a small file, or throws. Returns notes for the user. `inspect` is called
 * while the file exists.
 */
export const testTarget = async (
  access: TargetAccess,
  signal: AbortSignal,
  inspect?: (path: string) => Promise<void>,
): Promise<readonly string[]> => {
  const store = openTarget(access.kind === 's3' ? { ...access, lock: null } : access)
  // Object lock makes a test leave its file behind.
  const leftovers = (await store.list(PREFIX, signal)).filter(
    ({ path, modifiedAt }) => /^drover-test-[\da-f-]{36}$/.test(path) && modifiedAt < Date.now() - HOUR_MS,
  )
  for (const { path } of leftovers.slice(0, MAX_LEFTOVERS)) await store.remove([path], signal)
  const [path, upload] = [PREFIX + randomUUID(), uploadOfBytes(randomBytes(1024))]
  const file = await store.write(path, upload, signal)
  if (!(await hasChecksum(store.read(file, signal), upload))) throw storedWrongly(path)
  const [inspected] = await Promise.allSettled([inspect?.(path)])
  const isDeleted = await store.remove([path], signal)
  if (inspected.status === 'rejected') throw inspected.reason
  if (access.kind === 's3') await checkObjectLock(access, PREFIX + randomUUID(), signal)
  return isDeleted ? [] : ["The bucket locks new files by default, so the test's file of 1 kB stays for now."]
}
