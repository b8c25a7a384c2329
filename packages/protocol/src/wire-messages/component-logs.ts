import * as z from 'zod'

/** The k3s components whose logs can be requested by name. */
export const LOG_COMPONENTS = [
  'etcd',
  'apiserver',
  'scheduler',
  'controller-manager',
  'kubelet',
  'containerd',
  'k3s',
] as const
export type LogComponent = (typeof LOG_COMPONENTS)[number]

/** The maximum number of log lines in one response. */
export const MAX_LOG_LINES = 9_999

/**
 * Requests a component's latest log lines, up to `lines` lines and `bytes` of text. `sinceS` limits their age
 * by the host's clock, and null means no limit.
 */
export const LogSearchRequestSchema = z.strictObject({
  id: z.string().max(64),
  component: z.enum(LOG_COMPONENTS),
  sinceS: z.int().min(1).nullable(),
  lines: z.int().min(1).max(MAX_LOG_LINES),
  bytes: z.int().min(1),
})

/**
 * One log line. `sure`: the component wrote it. `maybe`: another component with the same source file may have
 * written it. `gap`: the system reports missing lines here.
 */
const LogLineSchema = z.strictObject({
  at: z.int().min(0),
  text: z.string().max(4096),
  kind: z.enum(['sure', 'maybe', 'gap']),
})
export type LogLine = z.infer<typeof LogLineSchema>

/**
 * Where a log starts, if that is later than the requested time, and why. `boot`: the journal is lost at each
 * boot. `age`: older lines never existed or were removed. `file`: older lines are in another file.
 */
const LogStartSchema = z.strictObject({
  at: z.int().min(0),
  why: z.enum(['boot', 'age', 'file']),
})
export type LogStart = z.infer<typeof LogStartSchema>

/**
 * One chunk of log search results, oldest first. The last chunk has `end`, where `more` means that older
 * lines in the requested range were not searched or not sent.
 */
export const LogSearchResultSchema = z.strictObject({
  re: z.string().max(64),
  lines: z.array(LogLineSchema).max(1000),
  end: z.strictObject({ more: z.boolean(), begins: LogStartSchema.nullable() }).nullable(),
})
