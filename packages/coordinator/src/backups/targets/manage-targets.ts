import { setTimeout as wait } from 'node:timers/promises'
import { randomBytes, randomUUID } from 'node:crypto'
import { DroverError, HOUR_MS } from '@drover/protocol'
import {
  type BackupTarget,
  backupTimeOf,
  DEFAULT_TARGET_RETENTION,
  type TargetChange,
  targetKindOf,
  targetLabelOf,
  type TargetResponse,
} from '@drover/protocol/backups'
import type { Context } from '../../fleet/context.ts'
import { isRehearsal } from '../../fleet/state/recovery.ts'
import {
  deleteBackupTarget,
  readBackupTargets,
  writeBackupTarget,
} from '../../store/backups/backup-targets.ts'
import { driverOf, openTarget } from './drivers.ts'
import { selectUploads } from './select-copies.ts'
import { RECORD_NAMES } from '../../fleet/revocations.ts'
import { CONNECTION_SETTINGS, storedWrongly, type TargetStore } from './target-store.ts'
import { hasChecksum } from '../archives/archive-files.ts'
import { uploadOfBytes } from './upload.ts'
import { withTimeLimit } from '../../system/time-limit.ts'
import { targetLocationKey } from '../../fleet/state/backup-location.ts'

const TEST_FILE_PREFIX = 'drover-test-'
const MAX_LEFTOVERS = 3

/**
 * Writes, lists, reads and deletes a small file, or throws. Returns notes for the user. `inspect` is called
 * while the file exists.
 */
export const testTarget = async (
  target: TargetStore,
  signal: AbortSignal,
  inspect?: (path: string) => Promise<void>,
): Promise<readonly string[]> => {
  const store = target.objectLock?.disabled() ?? target
  // Object lock makes a test leave its file behind.
  const leftovers = (await store.list(TEST_FILE_PREFIX, signal)).filter(
    ({ path, modifiedAt }) => /^drover-test-[\da-f-]{36}$/.test(path) && modifiedAt < Date.now() - HOUR_MS,
  )
  for (const { path } of leftovers.slice(0, MAX_LEFTOVERS)) await store.remove([path], signal)
  const path = TEST_FILE_PREFIX + randomUUID()
  const upload = uploadOfBytes(randomBytes(1024))
  const file = await store.write(path, upload, signal)
  if (!(await hasChecksum(store.read(file, signal), upload))) throw storedWrongly(path)
  const [inspected] = await Promise.allSettled([inspect?.(path)])
  const isDeleted = await store.remove([path], signal)
  if (inspected.status === 'rejected') throw inspected.reason
  await target.objectLock?.check(TEST_FILE_PREFIX + randomUUID(), signal)
  return isDeleted ? [] : ["The bucket locks new files by default, so the test's file of 1 kB stays for now."]
}

type Deps = Pick<
  Context,
  | 'db'
  | 'state'
  | 'keys'
  | 'proxies'
  | 'dataDir'
  | 'filesystemOf'
  | 'withLock'
  | 'wallTime'
  | 'now'
  | 'removals'
>
type TestedTarget = { target: TargetResponse; notes: string[] }

/** A test's dozen requests take 20 s on a distant line. The web page waits 60 s for a response. */
const TEST_LIMIT_MS = 50_000
/** A target that is down mustn't keep another from being added. */
const OTHER_TARGET_LIMIT_MS = 5_000

export const targetResponseOf = (
  { state, now }: Pick<Deps, 'state' | 'now'>,
  target: BackupTarget,
): TargetResponse => {
  const location = state.backupLocations.get(targetLocationKey(target.name))
  const { copies = new Map<string, never>(), checkedAt = null, error = null } = location ?? {}
  const manifests = [...copies.values()].map(({ manifest }) => manifest)
  return {
    ...target,
    backups: manifests.length,
    bytes: manifests.reduce((sum, { bytes }) => sum + bytes, 0),
    pending: selectUploads({ state, now }, target, copies).length,
    newestAt: manifests.length === 0 ? null : Math.max(...manifests.map(backupTimeOf)),
    checkedAt,
    error,
    ...(location?.unreadable?.length ? { unreadable: location.unreadable.slice(0, 20) } : {}),
  }
}

export const unknownTarget = (name: string): DroverError =>
  new DroverError('resource.unknown', `there is no backup target ${name}: see drover backup target list`)

const requireTarget = async ({ db }: Deps, name: string): Promise<BackupTarget> => {
  const target = (await readBackupTargets(db)).find((one) => one.name === name)
  if (target === undefined) throw unknownTarget(name)
  return target
}

const invalidRequestError = (message: string): DroverError => new DroverError('request.invalid', message)

const applyChange = ({ state, wallTime }: Deps, before: BackupTarget, change: TargetChange): BackupTarget => {
  const { credentials: _credentials, ...settings } = change
  const misplaced = CONNECTION_SETTINGS.find(
    (field) => (change[field] ?? null) !== null && !driverOf(before).settings.includes(field),
  )
  if (misplaced !== undefined)
    throw invalidRequestError(`a ${targetLabelOf(before.url)} has no ${misplaced}: that is for s3:// targets`)
  const unknown = change.clusters?.find((name) => !state.clusters.has(name))
  if (unknown !== undefined)
    throw new DroverError('resource.unknown', `there is no cluster called ${unknown}`)
  const retention = { ...before.retention, ...change.retention }
  if (!Object.values(retention).some(Boolean))
    throw invalidRequestError('this retention would keep no backup at all')
  const updatedAt = Math.max(wallTime(), before.updatedAt + 1)
  return { ...before, ...settings, retention, updatedAt } as BackupTarget
}

const placeOf = (target: BackupTarget): string => driverOf(target).placeOf(target)

const samePlace = ({ url }: BackupTarget, { name }: BackupTarget): DroverError =>
  new DroverError('resource.conflict', `${url} is already the target ${name}`)

/** Two targets in one place would count as two copies, and prune each other's backups. */
const rejectSamePlace = (others: readonly BackupTarget[], target: BackupTarget): void => {
  const same = others.find((other) => other.name !== target.name && placeOf(other) === placeOf(target))
  if (same !== undefined) throw samePlace(target, same)
}

const rejectDuplicate = async ({ db }: Deps, target: BackupTarget): Promise<void> => {
  const others = await readBackupTargets(db)
  if (others.some(({ name }) => name === target.name))
    throw new DroverError(
      'resource.conflict',
      `there is already a backup target ${target.name}: to change it, use drover backup target update ${target.name} --help`,
    )
  rejectSamePlace(others, target)
}

/**
 * Limits the duration of a target's test. The signal aborts network requests, and a second, slightly longer
 * limit covers file operations that hang on a dead mount.
 */
const withTestLimit = <T>({ url }: BackupTarget, work: (signal: AbortSignal) => Promise<T>): Promise<T> =>
  withTimeLimit(work(AbortSignal.timeout(TEST_LIMIT_MS)), TEST_LIMIT_MS + 2000, () => {
    throw new DroverError('target.unreachable', `${url} doesn't respond`)
  })

/**
 * Tests a target, and throws if the test file also appears in another target. That means that both targets
 * are the same place, for example through a symlink or a second host name.
 */
const testPlace = async (
  context: Deps,
  target: BackupTarget,
  {
    credentials,
    signal,
  }: { readonly credentials: TargetChange['credentials']; readonly signal: AbortSignal },
): Promise<readonly string[]> => {
  if (isRehearsal(context.state)) return ["A rehearsal doesn't write to a target, so it isn't tested."]
  const others = (await readBackupTargets(context.db)).filter(({ name }) => name !== target.name)
  const hasFile = async (other: BackupTarget, path: string): Promise<boolean> => {
    const listing = (await openTarget(context, other)).list(path, signal)
    return Promise.race([
      listing.then(({ length }) => length > 0),
      wait(OTHER_TARGET_LIMIT_MS, false, { ref: false }),
    ])
  }
  return testTarget(await openTarget(context, target, credentials), signal, async (path) => {
    const found = await Promise.all(others.map((other) => hasFile(other, path).catch(() => false)))
    const same = others[found.indexOf(true)]
    if (same !== undefined) throw samePlace(target, same)
  })
}

export const addTarget = async (
  context: Deps,
  { name, url, ...change }: TargetChange & Pick<BackupTarget, 'name' | 'url'>,
): Promise<TestedTarget> => {
  const defaults = {
    endpoint: null,
    region: null,
    addressing: null,
    ca: null,
    bandwidth: null,
    lock: null,
    clusters: null,
    name,
    url: url.replace(/\/$/, ''),
    retention: DEFAULT_TARGET_RETENTION,
    updatedAt: context.removals.removedUpTo(RECORD_NAMES.target(name)),
  }
  const target = applyChange(context, defaults, change)
  const { credentials } = change
  const driver = driverOf(target)
  if (driver.settings.includes('credentials') && credentials === undefined)
    throw invalidRequestError(`an ${targetKindOf(url)}:// target needs credentials`)
  await rejectDuplicate(context, target)
  const notes = await withTestLimit(target, async (signal) => [
    ...(isRehearsal(context.state) ? [] : ((await driver.prepare?.(target, context)) ?? [])),
    ...(await testPlace(context, target, { credentials, signal })),
  ])
  await context.withLock(async () => {
    await rejectDuplicate(context, target)
    await writeBackupTarget(context.db, target, { credentials, kek: context.keys.kek })
  })
  return { target: targetResponseOf(context, target), notes }
}

/**
 * Updates a target. A change to the connection settings is stored only if the target passes its test. Other
 * changes need no test, so they work while the target is down.
 */
export const updateTarget = async (
  context: Deps,
  name: string,
  change: TargetChange,
): Promise<TestedTarget> => {
  const before = await requireTarget(context, name)
  const target = applyChange(context, before, change)
  const { credentials } = change
  const isConnectionChanged = CONNECTION_SETTINGS.some((field) => change[field] !== undefined)
  const notes = isConnectionChanged
    ? await withTestLimit(target, (signal) => testPlace(context, target, { credentials, signal }))
    : []
  await context.withLock(async () => {
    if ((await requireTarget(context, name)).updatedAt !== before.updatedAt)
      throw new DroverError('resource.conflict', `the backup target ${name} was changed meanwhile: try again`)
    rejectSamePlace(await readBackupTargets(context.db), target)
    await writeBackupTarget(context.db, target, { credentials, kek: context.keys.kek })
  })
  return { target: targetResponseOf(context, target), notes: [...notes] }
}

export const testStoredTarget = async (context: Deps, name: string): Promise<TestedTarget> => {
  const target = await requireTarget(context, name)
  const notes = await withTestLimit(target, (signal) =>
    testPlace(context, target, { credentials: undefined, signal }),
  )
  return { target: targetResponseOf(context, target), notes: [...notes] }
}

export const removeTarget = (context: Deps, name: string): Promise<TargetResponse> =>
  context.withLock(async () => {
    const target = await requireTarget(context, name)
    const response = targetResponseOf(context, target)
    await deleteBackupTarget(context.db, name)
    context.removals.addRecord(RECORD_NAMES.target(name), target.updatedAt)
    context.state.backupLocations.delete(targetLocationKey(name))
    return response
  })
