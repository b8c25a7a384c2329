import { createMessage, formatMessage, type Message } from '@drover/protocol'
import type { InspectionReport } from '@drover/protocol/inspections'

const CODES = {
  panic: 'distress.panic',
  io: 'distress.io',
  memory: 'distress.memory',
  power: 'distress.power',
  heat: 'distress.heat',
  hang: 'distress.hang',
} as const

/** Returns the event for a boot that Drover didn't cause, or null. A box may simply be switched off. */
export const describeLastBoot = (
  report: InspectionReport<'last-boot'>,
  { host, isBox }: { readonly host: string; readonly isBox: boolean },
): Message | null => {
  if (report === null) return isBox ? null : createMessage('host.stopped.no-journal', { host })
  if (report.wasClean) return null
  const time = `${new Date(report.endedAt).toISOString().slice(0, 19).replace('T', ' ')} UTC`
  const signs = report.distress.map(({ kind, line }) => formatMessage(createMessage(CODES[kind], { line })))
  if (signs.length > 0)
    return createMessage('host.stopped.distress', { host, time, signs: signs.join(', and ') })
  return isBox ? null : createMessage('host.stopped.silently', { host, time })
}
