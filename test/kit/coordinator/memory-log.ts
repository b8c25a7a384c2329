import type { Log, LogFields } from '../../../packages/coordinator/src/system/log.ts'

export type LogLine = {
  readonly level: 'info' | 'warn' | 'error'
  readonly fields: LogFields
  readonly sentence: string
}

/** Creates a logger that collects its lines in memory instead of printing them. */
export const createMemoryLog = (): { readonly log: Log; readonly lines: LogLine[] } => {
  const lines: LogLine[] = []
  const at = (level: LogLine['level']) => (fields: LogFields, sentence: string) =>
    void lines.push({ level, fields, sentence })
  return { log: { info: at('info'), warn: at('warn'), error: at('error') }, lines }
}
