import { DroverError, say } from '@drover/protocol'
import { commitTold } from '../commit.ts'
import type { Context } from '../context.ts'
import type { KnownCopy } from '../core/copies/choose-copies.ts'
import { currentCopy } from '../world/backups.ts'
import { patchWorld } from '../world/patch-world.ts'
import { copyKeys } from './copy-keys.ts'
import { proveCopy } from './open-copy.ts'
import { totalOf } from './receive.ts'

const HOUR = 3_600_000
const RECHECK_MS = { intact: 24 * HOUR, damaged: HOUR } as const

/**
 * Returns the damage that a backup read error indicates, or null for errors that don't indicate any, such as
 * EMFILE.
 */
export const damageIn = (error: unknown): string | null => {
  if (error instanceof DroverError) return error.code === 'copy.damaged' ? error.message : null
  const code = error instanceof Error && 'code' in error ? error.code : null
  if (code === 'ENOENT') return "the copy's file is missing"
  return code === 'EIO' ? "the disk can't read the copy's file" : null
}

/**
 * Records the result of verifying a backup (`damage` is null if it is intact). A damaged file is never
 * deleted for that reason alone: with a wrong key or an unmounted disk, every backup would fail although none
 * is lost.
 */
export const recordCheck = (context: Context, copy: KnownCopy, damage: string | null): Promise<void> =>
  context.turn(async () => {
    const current = currentCopy(context.world, copy)
    if (current === undefined) return
    const { damage: before, ...rest } = current
    const at = context.now()
    patchWorld(context.world, {
      copies: [{ ...rest, checkedAt: at, ...(damage === null ? {} : { damage }) }],
    })
    if (damage === null || before !== undefined) return
    const { cluster, name } = copy.snapshot
    const said = say('snapshot.copy-damaged', { cluster, name, reason: damage })
    await commitTold(context, { events: [{ at, cluster, said }] })
    context.wake(cluster)
  })

const hasRightSize = ({ copies }: Context, { snapshot }: KnownCopy): Promise<boolean> =>
  copies.read(snapshot, 'whole').then(
    ({ bytes }) => bytes === totalOf(snapshot),
    () => false,
  )

const isDue = async (context: Context, copy: KnownCopy): Promise<boolean> => {
  const age = context.now() - (copy.checkedAt ?? -Infinity)
  if (copy.damage !== undefined) return age >= RECHECK_MS.damaged
  return age >= RECHECK_MS.intact || !(await hasRightSize(context, copy))
}

async function* untilAborted<T>(chunks: AsyncIterable<T>, signal: AbortSignal): AsyncGenerator<T> {
  for await (const chunk of chunks) {
    signal.throwIfAborted()
    yield chunk
  }
}

const findDamage = async (
  context: Context,
  { snapshot }: KnownCopy,
  signal: AbortSignal,
): Promise<string | null> => {
  try {
    const { bytes, data } = await context.copies.read(snapshot, 'whole')
    await proveCopy({ bytes, data: untilAborted(data, signal) }, await copyKeys(context, snapshot), snapshot)
    return null
  } catch (error) {
    const damage = damageIn(error)
    if (damage === null) throw error
    return damage
  }
}

/**
 * Checks the size of every backup and fully verifies those that are due, newest first. An error on one backup
 * doesn't stop the others; it is thrown at the end.
 */
export const checkCopies = async (context: Context, signal: AbortSignal): Promise<void> => {
  const errors: unknown[] = []
  for (const copy of [...context.world.copies.values()].toSorted((a, b) => b.since - a.since)) {
    signal.throwIfAborted()
    try {
      if (await isDue(context, copy))
        await recordCheck(context, copy, await findDamage(context, copy, signal))
    } catch (error) {
      errors.push(error)
    }
  }
  if (errors.length > 0) throw errors[0]
}
