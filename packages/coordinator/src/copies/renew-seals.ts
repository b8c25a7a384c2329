import type { Snapshot } from '@drover/protocol'
import { copySealer } from '@drover/protocol/node'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import { readSecretIds, secretId, SNAPSHOT_KEY } from '../store/secrets.ts'
import { readSetting } from '../store/settings.ts'
import { copyKeyOf, copyKeys } from './copy-keys.ts'
import { openFrames, proveCopy } from './open-copy.ts'
import { isWhole } from './receive.ts'

const DONE = 'copies-have-own-keys'

/**
 * Seals each copy by a key of its own that is sealed by one that hosts were given for a whole cluster: once,
 * one after the other, the old copy in place until the new one was opened. One that fails, as a damaged one
 * does, keeps no other from it, and is tried at the next start; gives how many were sealed.
 */
export const renewSeals = async (context: Context, signal: AbortSignal): Promise<number> => {
  if ((await readSetting<boolean>(context.db, DONE)) === true) return 0
  const shared = new Set(await readSecretIds(context.db))
  const count = { renewed: 0, failed: 0 }
  for (const { snapshot } of context.world.copies.values()) {
    if (!shared.has(secretId(snapshot.cluster, SNAPSHOT_KEY)) || (await isOwn(context, snapshot))) continue
    try {
      await renew(context, snapshot, signal)
      count.renewed += 1
    } catch (error) {
      signal.throwIfAborted()
      const { cluster, name } = snapshot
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

const isOwn = async ({ copies, keys }: Context, snapshot: Snapshot): Promise<boolean> => {
  const frames = openFrames(await copies.read(snapshot, 'whole'), [copyKeyOf(keys.kek, snapshot)])
  try {
    return (await frames.next()).done !== true
  } catch {
    return false
  } finally {
    await frames.return(undefined)
  }
}

const renew = async (context: Context, snapshot: Snapshot, signal: AbortSignal): Promise<void> => {
  const { copies, keys } = context
  const key = copyKeyOf(keys.kek, snapshot)
  const { head, layout, seal } = copySealer(snapshot, key)
  await copies.requireSpace(layout.total)
  const plain = openFrames(await copies.read(snapshot, 'whole'), await copyKeys(context, snapshot))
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
    await copies.append(snapshot, 0, sealed())
    await proveCopy(await copies.read(snapshot, 'begun'), [key], snapshot)
    // Somebody may have deleted it meanwhile: then it does not come back.
    await context.uploads.withCopyLock(snapshot, () =>
      isWhole(context, snapshot) ? copies.keep(snapshot) : copies.remove(snapshot, 'begun'),
    )
  } catch (error) {
    await copies.remove(snapshot, 'begun')
    throw error
  }
}
