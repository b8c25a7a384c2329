// Runs a second k3s on a backup, in a unit that can't reach the cluster.
import { DroverError } from '@drover/protocol'
import { describeSpaceShortage, MIB } from '../../core/disk-space.ts'
import { describeDrillStage, findDrillFailure } from '../../core/drill/drill-outcome.ts'
import {
  DRILL_LAYOUT,
  DRILL_UNIT,
  drillDiskBytes,
  type DrillTask,
  drillMemoryBytes,
  drillUnitProperties,
} from '../../core/drill/drill-unit.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { poll, skipRepeatedMessages } from '../../host/poll.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'
import { runAsUnit } from '../../host/transient-units.ts'
import { isUnitStopped } from '../../host/units.ts'
import { downloadSnapshot, type DrillContext, prepareDrillFiles } from './drill-files.ts'
import { blocked, type StepCheckResult } from '../shared/step.ts'
import { DATA_LINK, KUBELET_LINK } from '../../host/read/k3s-folders.ts'
import { meminfoBytes } from '../../core/linux/proc.ts'

const FOLDER = absolutePath(DRILL_LAYOUT.folder)
const POLL_INTERVAL_MS = 1000

export const readDrillText = async (host: HostReader, path: string): Promise<string> =>
  ((await host.files.text(absolutePath(path))) ?? '').trim()

export const isDrillRunning = async (host: HostReader): Promise<boolean> =>
  !isUnitStopped(await host.units.state(DRILL_UNIT))

const hasLeftovers = async (host: HostReader): Promise<boolean> =>
  (await host.files.has(FOLDER)) || isDrillRunning(host)

export const cleanUpDrill = async (host: HostWriter): Promise<void> => {
  if (await isDrillRunning(host)) await host.units.stop(DRILL_UNIT)
  await host.files.removeTree(FOLDER)
}

const describeShortage = async (host: HostReader, { params }: DrillContext): Promise<string | null> => {
  const available = meminfoBytes(await readDrillText(host, '/proc/meminfo'), 'MemAvailable') || 0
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
export const checkDrill = async (host: HostReader, context: DrillContext): Promise<StepCheckResult> => {
  if (await hasLeftovers(host)) return { is: 'partial', message: 'an earlier drill was interrupted' }
  const shortage = await describeShortage(host, context)
  return shortage === null
    ? { is: 'needed', message: 'a drill always runs' }
    : blocked('drill.host', shortage)
}

export const requireDrillRemoved = async (host: HostReader): Promise<void> => {
  if (await hasLeftovers(host)) throw new DroverError('step.tool', `${FOLDER} couldn't be removed`)
}

/** Removes an interrupted drill, and downloads the snapshot into an empty folder. */
export const downloadDrillSnapshot = async (host: HostWriter, context: DrillContext): Promise<void> => {
  await cleanUpDrill(host)
  const shortage = await describeShortage(host, context)
  if (shortage !== null) throw new DroverError('drill.host', shortage)
  await downloadSnapshot(host, context)
}

/** Returns once the script has ended, or has begun to serve requests. */
export const runDrillUnit = async (
  host: HostWriter,
  context: DrillContext,
  task: DrillTask,
): Promise<void> => {
  const { params, reportProgress, signal } = context
  await prepareDrillFiles(host, context, task)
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
    const stage = await readDrillText(host, DRILL_LAYOUT.stage)
    const doing = describeDrillStage(stage)
    if (doing !== null) report(doing)
    return (task === 'serve' && stage === 'done') || !(await isDrillRunning(host))
  })
  const failure = findDrillFailure(params.snapshot, {
    stage: await readDrillText(host, DRILL_LAYOUT.stage),
    stopReason: await readDrillText(host, DRILL_LAYOUT.stopReason),
    log: await readDrillText(host, DRILL_LAYOUT.log),
  })
  if (failure !== null) throw failure
}
