import { DroverError, STEPS } from '@drover/protocol'
import { describeSpaceShortage, MIB } from '../../core/disk-space.ts'
import {
  describeDrillStage,
  findDrillFailure,
  requireRecordedObjects,
} from '../../core/drill/drill-outcome.ts'
import {
  DRILL_LAYOUT,
  DRILL_UNIT,
  drillDiskBytes,
  drillMemoryBytes,
  drillUnitProperties,
} from '../../core/drill/drill-unit.ts'
import { parseEtcdCount } from '../../core/etcd/responses.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { poll, skipRepeatedMessages } from '../../host/poll.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'
import { runAsUnit } from '../../host/transient-units.ts'
import { isUnitStopped } from '../../host/units.ts'
import { prepareDrillFiles } from './drill-files.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { DATA_LINK, KUBELET_LINK } from '../../host/read/k3s-folders.ts'
import { meminfoBytes } from '../../core/linux/proc.ts'

type Context = StepContext<'backup.drill'>

const FOLDER = absolutePath(DRILL_LAYOUT.folder)
const POLL_INTERVAL_MS = 1000

const readText = async (host: HostReader, path: string): Promise<string> =>
  ((await host.files.text(absolutePath(path))) ?? '').trim()

const isRunning = async (host: HostReader): Promise<boolean> =>
  !isUnitStopped(await host.units.state(DRILL_UNIT))

const hasLeftovers = async (host: HostReader): Promise<boolean> =>
  (await host.files.has(FOLDER)) || isRunning(host)

const cleanUp = async (host: HostWriter): Promise<void> => {
  if (await isRunning(host)) await host.units.stop(DRILL_UNIT)
  await host.files.removeTree(FOLDER)
}

const describeShortage = async (host: HostReader, { params }: Context): Promise<string | null> => {
  const available = meminfoBytes(await readText(host, '/proc/meminfo'), 'MemAvailable') || 0
  const required = drillMemoryBytes(params.snapshot)
  if (available < required)
    return `${String(Math.floor(available / MIB))} MB of memory is available, and the drill needs ${String(Math.ceil(required / MIB))} MB`
  return describeSpaceShortage(HOST_PATHS.state, {
    free: await host.files.freeBytes(HOST_PATHS.state),
    need: drillDiskBytes(params.snapshot),
  })
}

/**
 * An interrupted drill still holds memory and disk space. In that case, `apply` checks for a shortage after
 * it has removed the leftovers.
 */
const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  if (await hasLeftovers(host)) return { is: 'partial', message: 'an earlier drill was interrupted' }
  const shortage = await describeShortage(host, context)
  return shortage === null
    ? { is: 'needed', message: 'a drill always runs' }
    : blocked('drill.host', shortage)
}

const runUnit = async (host: HostWriter, { params, reportProgress, signal }: Context): Promise<void> => {
  const live = await Promise.all([DATA_LINK, KUBELET_LINK].map((link) => host.files.realPath(link)))
  await runAsUnit(host.tools, {
    unit: DRILL_UNIT,
    options: ['--collect'],
    properties: drillUnitProperties(
      params.snapshot,
      live.filter((folder) => folder !== null),
    ),
    command: ['/bin/sh', DRILL_LAYOUT.script],
  })
  const report = skipRepeatedMessages(reportProgress)
  await poll(host, { intervalMs: POLL_INTERVAL_MS, signal }, async () => {
    const doing = describeDrillStage(await readText(host, DRILL_LAYOUT.stage))
    if (doing !== null) report(doing)
    return !(await isRunning(host))
  })
  const failure = findDrillFailure(params.snapshot, {
    stage: await readText(host, DRILL_LAYOUT.stage),
    stopReason: await readText(host, DRILL_LAYOUT.stopReason),
    log: await readText(host, DRILL_LAYOUT.log),
  })
  if (failure !== null) throw failure
}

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
  parseEtcdCount(await readText(host, path))?.count ?? null

/**
 * A running k3s adds and expires objects. So objects in SQLite are counted before k3s starts, and objects in
 * etcd are counted at the snapshot's revision.
 */
const apply = async (host: HostWriter, context: Context): Promise<{ objects: number }> => {
  const { snapshot } = context.params
  await cleanUp(host)
  const shortage = await describeShortage(host, context)
  if (shortage !== null) throw new DroverError('drill.host', shortage)
  await prepareDrillFiles(host, context)
  const inSqlite = snapshot.datastore === 'sqlite' ? await countInSqlite(host) : null
  await runUnit(host, context)
  const objects = requireRecordedObjects(snapshot, {
    exact: inSqlite ?? (await readEtcdCount(host, DRILL_LAYOUT.countThen)),
    now: await readEtcdCount(host, DRILL_LAYOUT.countNow),
  })
  await cleanUp(host)
  return { objects }
}

/** Starts a second, isolated k3s on a backup. An interrupted drill is removed and starts again. */
export const backupDrillStep: StepModule<'backup.drill'> = {
  check,
  note: async () => ({}),
  apply,
  verify: async (host, _context, receipt) => {
    if (await hasLeftovers(host)) throw new DroverError('step.tool', `${FOLDER} couldn't be removed`)
    return STEPS['backup.drill'].result.parse(receipt)
  },
  undo: cleanUp,
}
