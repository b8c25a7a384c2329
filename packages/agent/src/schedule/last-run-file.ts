import { DROVER_LAYOUT, ScheduleNameSchema, type Time, TimeSchema } from '@drover/protocol'
import * as z from 'zod'
import type { HostReader, HostWriter } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'

/** The file that records when each schedule last ran. */
export const LAST_RUN_FILE = absolutePath(DROVER_LAYOUT.fired)

const FileSchema = z.record(ScheduleNameSchema, TimeSchema)

/**
 * Returns the scheduled time of each schedule's last job. An unreadable file counts as empty: the newest job
 * is then due again, and the journal prevents it from running twice.
 */
export const readLastRunTimes = async (host: HostReader): Promise<Readonly<Record<string, Time>>> => {
  try {
    return FileSchema.parse(JSON.parse((await host.files.text(LAST_RUN_FILE)) ?? '{}'))
  } catch {
    return {}
  }
}

/** Durably records the scheduled time of each schedule's last job. */
export const writeLastRunTimes = (host: HostWriter, fired: Readonly<Record<string, Time>>): Promise<void> =>
  host.files.write(LAST_RUN_FILE, `${JSON.stringify(fired)}\n`, 0o600)
