import { say } from '@drover/protocol'
import { commitTold } from '../commit.ts'
import type { Context } from '../context.ts'
import type { KnownCopy } from '../core/copies/choose-copies.ts'
import { currentCopy } from '../world/backups.ts'
import { patchWorld } from '../world/patch-world.ts'

/** `mayDrop` is checked under the global lock, just before the backup is withdrawn. It may throw. */
type Drop = { readonly why: string; readonly mayDrop?: () => boolean }

/**
 * Removes a backup; call it without holding the global lock. The backup leaves the state first, so that
 * nothing selects it while its file is being deleted, and is put back if that fails. A crash in between loses
 * nothing, because the files are listed again at startup.
 */
export const dropCopy = (context: Context, copy: KnownCopy, { why, mayDrop }: Drop): Promise<void> =>
  context.uploads.withCopyLock(copy.snapshot, async () => {
    const { world } = context
    const { cluster, name } = copy.snapshot
    const deletedCopies = [{ cluster, name }]
    const withdrawn = await context.turn(async () => {
      const current = currentCopy(world, copy)
      if (current === undefined || mayDrop?.() === false) return null
      patchWorld(world, { deletedCopies })
      return current
    })
    if (withdrawn === null) return
    try {
      await context.copies.remove(copy.snapshot, 'whole')
    } catch (error) {
      await context.turn(async () => patchWorld(world, { copies: [withdrawn] }))
      throw error
    }
    const said = say('snapshot.copy-dropped', { cluster, name, why })
    await context.turn(() =>
      commitTold(context, { deletedCopies, events: [{ at: context.now(), cluster, said }] }),
    )
  })
