import { copySealer } from '@drover/protocol/node'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import { type CopyFile, copyKey } from '../store/copies.ts'
import { readSecretIds, secretId, SNAPSHOT_KEY } from '../store/secrets.ts'
import { readSetting } from '../store/settings.ts'
import { copyKeyOf, copyKeys } from './copy-keys.ts'
import { openFrames, proveCopy } from './open-copy.ts'
import { isWhole } from './receive.ts'

const DONE = 'copies-have-own-keys'
const AFTER = 'copies-reencrypt-after'
/** How long after an upgrade it must stay possible to roll back to the release that made these backups. */
export const ROLLBACK_MS = 30 * 86_400_000

/** The first call starts the rollback period, and so does a call after the clock was set back. */
const mayRollBack = async (context: Context): Promise<boolean> => {
  const [after, now] = [await readSetting<number>(context.db, AFTER), context.wallTime()]
  if (after !== null && after <= now + ROLLBACK_MS) return now < after
  await context.turn(() => commit(context, { settings: [{ key: AFTER, value: now + ROLLBACK_MS }] }))
  return true
}

/** Returns the backups of clusters that once had a shared backup key. */
const candidatesOf = async ({ db, world }: Context): Promise<readonly CopyFile[]> => {
  const secrets = new Set(await readSecretIds(db))
  return [...world.copies.values(), ...world.earlierCopies.values()].filter(({ snapshot }) =>
    secrets.has(secretId(snapshot.cluster, SNAPSHOT_KEY)),
  )
}

/**
 * Re-encrypts backups that use a cluster-wide key with their own keys, and returns how many. The older
 * release can't read them afterwards, so this waits for {@link ROLLBACK_PERIOD_MS}. A backup stays in place
 * until its replacement is verified; a failure doesn't stop the others and is retried.
 */
export const renewSeals = async (context: Context, signal: AbortSignal): Promise<number> => {
  if ((await readSetting<boolean>(context.db, DONE)) === true) return 0
  const candidates = await candidatesOf(context)
  if (candidates.length > 0 && (await mayRollBack(context))) return 0
  const count = { renewed: 0, failed: 0 }
  for (const copy of candidates) {
    try {
      if (await isOwn(context, copy)) continue
      await renew(context, copy, signal)
      count.renewed += 1
    } catch (error) {
      signal.throwIfAborted()
      const { cluster, name } = copy.snapshot
      context.log.warn(
        { cluster, error },
        `the copy of snapshot ${name} keeps the key that its cluster shared`,
      )
      count.failed += 1
    }
  }
  if (count.failed === 0)
    await context.turn(() => commit(context, { settings: [{ key: DONE, value: true }] }))
  return count.renewed
}

const isStillThere = (context: Context, { snapshot, uid }: CopyFile): boolean =>
  uid === undefined
    ? isWhole(context, snapshot)
    : context.world.earlierCopies.has(copyKey(uid, snapshot.name))

const isOwn = async ({ copies, keys }: Context, { snapshot, uid }: CopyFile): Promise<boolean> => {
  const frames = openFrames(await copies.read({ ...snapshot, uid }, 'whole'), [copyKeyOf(keys.kek, snapshot)])
  try {
    return (await frames.next()).done !== true
  } catch {
    return false
  } finally {
    await frames.return(undefined)
  }
}

const renew = async (context: Context, copy: CopyFile, signal: AbortSignal): Promise<void> => {
  const { copies, keys, world } = context
  const { snapshot, uid = world.copyOwners.get(snapshot.cluster) } = copy
  const file = { ...snapshot, uid }
  const key = copyKeyOf(keys.kek, snapshot)
  const { head, layout, seal } = copySealer(snapshot, key)
  await copies.requireSpace(layout.total)
  const plain = openFrames(await copies.read(file, 'whole'), await copyKeys(context, snapshot))
  const sealed = async function* (): AsyncGenerator<Uint8Array> {
    yield head
    let index = 0
    for await (const frame of plain) {
      signal.throwIfAborted()
      yield seal(index, frame)
      index += 1
    }
  }
  try {
    await copies.append(file, 0, sealed())
    await proveCopy(await copies.read(file, 'begun'), [key], snapshot)
    // If the backup was deleted meanwhile, don't bring it back.
    await context.uploads.withCopyLock(snapshot, () =>
      isStillThere(context, copy) ? copies.keep(file) : copies.remove(file, 'begun'),
    )
  } catch (error) {
    await copies.remove(file, 'begun')
    throw error
  }
}
