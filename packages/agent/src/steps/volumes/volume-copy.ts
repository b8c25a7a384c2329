import { DroverError, type StepResult } from '@drover/protocol'
import { REPOSITORY_COPIES_FOLDER } from '@drover/protocol/volumes'
import { describeCopySpaceShortage, MIN_FREE_SHARE_OF_DISK } from '../../core/disk-space.ts'
import { absolutePath, joinPath } from '../../host/path.ts'
import type { StepModule } from '../shared/step.ts'
import { accessOf, installRestic } from './restic.ts'

export const volumeCopyStep: StepModule<'volume.copy'> = {
  check: async () => ({ is: 'needed', message: 'only the coordinator knows which files there are' }),
  apply: async (host, context) => {
    const { repository, copy, budgetBytes, restic } = context.params
    const folder = joinPath(absolutePath(REPOSITORY_COPIES_FOLDER), repository)
    const contents = await host.restic.copy({
      access: accessOf(context),
      folder,
      action: copy === 'remove' ? 'leave' : copy,
      onProgress: context.reportProgress,
      checkSpace: async ({ total, growth, isBrief }) => {
        const free = await host.files.freeBytes(folder)
        const disk = await host.files.diskBytes(folder)
        const space = { used: total - growth, free, disk, budget: budgetBytes ?? Infinity }
        const shortage = describeCopySpaceShortage(
          space,
          growth,
          isBrief ? MIN_FREE_SHARE_OF_DISK : undefined,
        )
        if (shortage !== null) throw new DroverError('step.space', shortage)
      },
    })
    // The copy is complete without it, and the next one tries again.
    if (restic !== undefined)
      await installRestic(host, { ...context, params: { restic } }).catch(() => undefined)
    if (copy === 'remove') await host.files.removeTree(folder)
    return copy === 'records' ? { contents } : null
  },
  verify: async (_host, _context, receipt) => (receipt ?? {}) as StepResult<'volume.copy'>,
  undo: 'irreversible',
}
