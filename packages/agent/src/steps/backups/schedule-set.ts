import { createHash } from 'node:crypto'
import { DroverError, type Schedule, serializeSchedules, wallClockOf } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import {
  LAST_RUN_FILE,
  readSchedules,
  renderSchedules,
  SCHEDULES_FILE,
} from '../../schedule/schedule-file.ts'
import { saveFiles, undoFiles } from '../shared/rollback-copies.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { checkClusterClaim } from '../preconditions/claim.ts'

type Context = StepContext<'schedule.set'>

/**
 * Returns why this host can't run a schedule: node-cron rejects its expression, or the local Node.js doesn't
 * know its time zone.
 */
const findUnsupported = async (schedules: readonly Schedule[]): Promise<string | null> => {
  const { validate } = await import('node-cron')
  for (const { name, cron, timeZone } of schedules) {
    if (!validate(cron)) return `${name}: this host rejects the cron expression ${cron}`
    if (wallClockOf(timeZone) === null) return `${name}: this host doesn't know the time zone ${timeZone}`
  }
  return null
}

const isSet = async (host: HostReader, { params }: Context): Promise<boolean> => {
  const file = await readSchedules(host)
  if (params.schedules.length === 0) return file === null && !(await host.files.has(LAST_RUN_FILE))
  return (
    file !== null &&
    file !== 'damaged' &&
    file.cluster === params.cluster &&
    serializeSchedules(file.schedules) === serializeSchedules(params.schedules)
  )
}

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const { cluster, schedules } = context.params
  const mismatch = await checkClusterClaim(host, cluster)
  if (mismatch !== null) return mismatch
  const fault = await findUnsupported(schedules)
  if (fault !== null) return blocked('schedule.unknown', fault)
  return (await isSet(host, context))
    ? { is: 'satisfied', message: 'the schedules are up to date' }
    : { is: 'needed', message: 'the schedules are different' }
}

/**
 * Writes the schedules, or removes their files if there are none. Their start time is when the coordinator
 * created this step, not now, so that repeating the step writes the same bytes.
 */
const apply = async (host: HostWriter, { params: { cluster, schedules }, order }: Context): Promise<null> => {
  if (schedules.length > 0) {
    await host.files.write(
      SCHEDULES_FILE,
      renderSchedules({ cluster, since: order.createdAt, schedules }),
      0o600,
    )
    return null
  }
  await host.files.remove(SCHEDULES_FILE)
  await host.files.remove(LAST_RUN_FILE)
  return null
}

/** Replaces the host's snapshot schedules. The running agent picks up the new file. */
export const scheduleSetStep: StepModule<'schedule.set'> = {
  check,
  note: (host, context) => saveFiles(host, context.order, [SCHEDULES_FILE, LAST_RUN_FILE]),
  apply,
  verify: async (host, context) => {
    if (!(await isSet(host, context)))
      throw new DroverError('step.tool', "the schedules aren't what Drover wrote")
    const text = serializeSchedules(context.params.schedules)
    return { digest: text === null ? null : createHash('sha256').update(text).digest('hex') }
  },
  undo: undoFiles,
}
