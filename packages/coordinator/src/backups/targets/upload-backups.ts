import type { BackupTarget } from '@drover/protocol/backups'
import type { Context } from '../../fleet/context.ts'
import { readBackupTargets } from '../../store/backup-targets.ts'
import { accessTo, openTarget } from './open-target.ts'
import { openOwnBackups } from './own-backups.ts'
import { createTargetWorker, type TargetWorker, type WorkerDeps } from './target-worker.ts'

type Deps = WorkerDeps & Pick<Context, 'db' | 'keys' | 'proxies' | 'withLock'>

/**
 * The task that uploads backups to targets. A run only starts the jobs that are due and doesn't wait for
 * them, so that a slow target holds up no other. A target's failure is reported in its location, not thrown.
 */
export const createUploadTask = () => {
  const workers = new Map<string, TargetWorker>()
  const workerFor = async (context: Deps, target: BackupTarget): Promise<TargetWorker> => {
    const before = workers.get(target.name)
    if (before?.isCurrent(target) === true) return before
    before?.stop()
    const backups = openOwnBackups(openTarget(await accessTo(context, target)), context.keys)
    const worker = createTargetWorker(context, target, backups)
    workers.set(target.name, worker)
    return worker
  }
  const run = (context: Deps, signal: AbortSignal): Promise<void> =>
    // The lock keeps a target that is being removed from getting a location again.
    context.withLock(async () => {
      const targets = await readBackupTargets(context.db)
      for (const [name, worker] of workers)
        if (targets.every((target) => target.name !== name)) {
          worker.stop()
          workers.delete(name)
        }
      for (const target of targets) (await workerFor(context, target)).advance(signal)
    })
  return {
    name: 'upload-backups',
    summary: 'Uploads new backups to the targets, and lists what each holds every 15 minutes',
    everyMs: 2_000,
    atStart: true,
    heldWhenSuperseded: true,
    run,
    /** Resolves once the jobs that are running for a target have ended. */
    idle: (target: string) => workers.get(target)?.idle() ?? Promise.resolve(),
  } as const
}
