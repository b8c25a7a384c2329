import { DroverError } from '@drover/protocol'
import type { Context } from '../context.ts'
import type { KnownCopy } from '../core/copies/choose-copies.ts'
import type { CopyFile } from '../store/copies.ts'
import { damageIn, recordCheck } from './check-copies.ts'
import { copyKeys } from './copy-keys.ts'
import { openFrames } from './open-copy.ts'

/**
 * Yields the decrypted frames of a stored backup. Damage found while reading is recorded and thrown as
 * `copy.damaged`.
 */
export async function* readBackup(context: Context, copy: KnownCopy & CopyFile): AsyncGenerator<Uint8Array> {
  const { snapshot, uid } = copy
  try {
    yield* openFrames(
      await context.copies.read({ ...snapshot, uid }, 'whole'),
      await copyKeys(context, snapshot),
    )
  } catch (error) {
    const damage = damageIn(error)
    if (damage === null) throw error
    await recordCheck(context, copy, damage)
    throw new DroverError('copy.damaged', damage, { cause: error })
  }
}
