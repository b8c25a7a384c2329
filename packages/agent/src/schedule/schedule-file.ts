import {
  ClusterNameSchema,
  DROVER_LAYOUT,
  ScheduleNameSchema,
  ScheduleSchema,
  type Time,
  TimeSchema,
} from '@drover/protocol'
import * as z from 'zod'
import type { HostReader, HostWriter } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'
import { parseJsonAs } from '../core/json.ts'

export const SCHEDULES_FILE = absolutePath(DROVER_LAYOUT.schedules)

const FileSchema = z.strictObject({
  version: z.literal(1),
  cluster: ClusterNameSchema,
  since: TimeSchema.describe('when they were ordered: nothing planned before is caught up'),
  schedules: z.array(ScheduleSchema).min(1),
})
/** The host's schedules, the cluster they belong to, and when they took effect. */
export type ScheduleFile = z.infer<typeof FileSchema>

export const renderSchedules = (file: Omit<ScheduleFile, 'version'>): string =>
  `${JSON.stringify({ version: 1, ...file }, null, 1)}\n`

/** Reads the host's schedules. Returns null if there are none, or `damaged` if the file is invalid. */
export const readSchedules = async (host: HostReader): Promise<ScheduleFile | null | 'damaged'> => {
  const text = await host.files.text(SCHEDULES_FILE)
  return text === null ? null : (parseJsonAs(FileSchema, text) ?? 'damaged')
}

/** The file that records when each schedule last ran. */
export const LAST_RUN_FILE = absolutePath(DROVER_LAYOUT.fired)

const LastRunSchema = z.record(ScheduleNameSchema, TimeSchema)

/**
 * Returns the scheduled time of each schedule's last job. An unreadable file counts as empty: the newest job
 * is then due again, and the journal prevents it from running twice.
 */
export const readLastRunTimes = async (host: HostReader): Promise<Readonly<Record<string, Time>>> => {
  try {
    return LastRunSchema.parse(JSON.parse((await host.files.text(LAST_RUN_FILE)) ?? '{}'))
  } catch {
    return {}
  }
}

/** Durably records the scheduled time of each schedule's last job. */
export const writeLastRunTimes = (host: HostWriter, fired: Readonly<Record<string, Time>>): Promise<void> =>
  host.files.write(LAST_RUN_FILE, `${JSON.stringify(fired)}\n`, 0o600)
