import { DroverError, STEPS } from '@drover/protocol'
import { requireRecordedObjects } from '../../core/drill/drill-outcome.ts'
import { DRILL_LAYOUT } from '../../core/drill/drill-unit.ts'
import { parseEtcdCount } from '../../core/etcd/responses.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import type { StepContext, StepModule } from '../shared/step.ts'
import {
  checkDrill,
  cleanUpDrill,
  downloadDrillSnapshot,
  readDrillText,
  requireDrillRemoved,
  runDrillUnit,
} from './isolated-k3s.ts'

const countInSqlite = async (host: HostReader): Promise<number> => {
  try {
    return (await host.sqlite.objectKeys(absolutePath(DRILL_LAYOUT.sqlite))).length
  } catch (error) {
    if (!(error instanceof DroverError) || error.code !== 'snapshot.damaged') throw error
    const reason = error.cause instanceof Error ? error.cause.message : error.message
    throw new DroverError('snapshot.damaged', `SQLite can't read the snapshot: ${reason}`)
  }
}

const readEtcdCount = async (host: HostReader, path: string): Promise<number | null> =>
  parseEtcdCount(await readDrillText(host, path))?.count ?? null

/**
 * A running k3s adds and expires objects. So objects in SQLite are counted before k3s starts, and objects in
 * etcd are counted at the snapshot's revision.
 */
const apply = async (
  host: HostWriter,
  context: StepContext<'backup.drill'>,
): Promise<{ objects: number }> => {
  const { snapshot } = context.params
  await downloadDrillSnapshot(host, context)
  const inSqlite = snapshot.datastore === 'sqlite' ? await countInSqlite(host) : null
  await runDrillUnit(host, context, 'verify')
  const objects = requireRecordedObjects(snapshot, {
    exact: inSqlite ?? (await readEtcdCount(host, DRILL_LAYOUT.countThen)),
    now: await readEtcdCount(host, DRILL_LAYOUT.countNow),
  })
  await cleanUpDrill(host)
  return { objects }
}

/** Starts a second, isolated k3s on a backup. An interrupted drill is removed and starts again. */
export const backupDrillStep: StepModule<'backup.drill'> = {
  check: checkDrill,
  note: async () => ({}),
  apply,
  verify: async (host, _context, receipt) => {
    await requireDrillRemoved(host)
    return STEPS['backup.drill'].result.parse(receipt)
  },
  undo: cleanUpDrill,
}
