import { ClusterNameSchema, DROVER_LAYOUT, ScheduleSchema, TimeSchema } from '@drover/protocol'
import * as z from 'zod'
import type { HostReader } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'
import { parseJsonAs } from '../core/parse/json.ts'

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
